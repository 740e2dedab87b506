# Lets tests run with uutils in place of this computer's coreutils.

# uutils needs a newer C library than this computer may have. It gets its own, at a path that every user can
# read.
libraries=.uutils

# unpack_uutils FOLDER: turns the Debian packages in FOLDER/packages into FOLDER/bin.
unpack_uutils() {
  set -e
  cd "$1"
  for package in packages/*.deb; do dpkg-deb -x "$package" root; done
  mkdir bin
  cp -a root/usr/lib/*-linux-gnu "bin/$libraries"
  set -- "bin/$libraries"/ld-linux-*
  "$1" --library-path "bin/$libraries" root/usr/bin/patchelf --set-interpreter "/usr/$1" \
    --force-rpath --set-rpath "/usr/bin/$libraries" root/usr/bin/coreutils
  for link in root/usr/lib/cargo/bin/coreutils/*; do
    # Ubuntu takes these from other packages.
    case ${link##*/} in hostname | kill | more | uptime) continue ;; esac
    ln root/usr/bin/coreutils "bin/${link##*/}"
  done
  chmod -R a+rX bin
}

# use_uutils BIN: only for a process with a mount namespace of its own.
use_uutils() {
  mount -t overlay overlay -o "lowerdir=$1:/usr/bin" /usr/bin || return
  for program in base64 /bin/base64 /usr/bin/base64; do
    case $("$program" --version) in *uutils*) continue ;; esac
    echo "Cannot test with uutils: \"$(command -v "$program")\" is another program" >&2
    return 1
  done
}
