FROM debian:12-slim
RUN groupadd --gid 999 postgres && useradd --uid 999 --gid 999 --home-dir /tmp postgres \
 && apt-get update \
 && apt-get install --yes --no-install-recommends patroni postgresql-15 \
 && rm -rf /var/lib/apt/lists/* /var/lib/postgresql/15
ENV PATH=/usr/lib/postgresql/15/bin:/usr/bin:/usr/sbin
USER 999
