#!/bin/bash
# Stands in for the start scripts of Flink's distribution, which no registry package has. Flink starts its pods with
# /docker-entrypoint.sh, which runs kubernetes-jobmanager.sh or kubernetes-taskmanager.sh. All are links to this file.
set -eu
java=("$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "-Dlog4j.configurationFile=$FLINK_HOME/log4j2.properties")
for package in lang net io nio time text util util.concurrent util.concurrent.atomic util.concurrent.locks; do
  java+=("--add-opens=java.base/java.$package=ALL-UNNAMED")
done
java+=(--add-opens=java.base/sun.nio.ch=ALL-UNNAMED --add-exports=java.base/sun.net.util=ALL-UNNAMED)
case ${0##*/} in
  kubernetes-jobmanager.sh)
    exec "${java[@]}" -Xmx400m -cp "$FLINK_HOME/lib/*" \
      org.apache.flink.kubernetes.entrypoint.KubernetesApplicationClusterEntrypoint "${@:2}"
    ;;
  kubernetes-taskmanager.sh)
    read -ra memory <<<"$FLINK_TM_JVM_MEM_OPTS"
    exec "${java[@]}" "${memory[@]}" -cp "$FLINK_HOME/lib/*" \
      org.apache.flink.kubernetes.taskmanager.KubernetesTaskExecutorRunner --configDir "$FLINK_CONF_DIR" "$@"
    ;;
  flink-operator.sh)
    exec "${java[@]}" -Xmx400m -cp "$FLINK_HOME/operator/*" org.apache.flink.kubernetes.operator.FlinkOperator
    ;;
  *) exec "$@" ;;
esac
