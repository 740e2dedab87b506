import java.util.UUID;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.source.SourceFunction;

/**
 * Counts the numbers 1, 2, 3 and so on, and prints "counter RELEASE ORIGIN NUMBER COUNT" for each. COUNT equals NUMBER
 * unless one was lost or counted twice. ORIGIN is random, and changes only if the job starts with empty state.
 */
public class Counter {
  public static void main(String[] args) throws Exception {
    var environment = StreamExecutionEnvironment.getExecutionEnvironment();
    environment.addSource(new Numbers()).uid("numbers").keyBy(number -> 0).map(new Count(args[0])).uid("count").print();
    environment.execute();
  }

  public static class Numbers implements SourceFunction<Long>, CheckpointedFunction {
    private volatile boolean isCancelled;
    private long last;
    private transient ListState<Long> saved;

    public void run(SourceContext<Long> context) throws InterruptedException {
      while (!isCancelled) {
        synchronized (context.getCheckpointLock()) {
          context.collect(++last);
        }
        Thread.sleep(200);
      }
    }

    public void cancel() {
      isCancelled = true;
    }

    public void initializeState(FunctionInitializationContext context) throws Exception {
      saved = context.getOperatorStateStore().getListState(new ListStateDescriptor<>("last", Long.class));
      for (long number : saved.get()) last = number;
    }

    public void snapshotState(FunctionSnapshotContext context) throws Exception {
      saved.clear();
      saved.add(last);
    }
  }

  public static class Count extends RichMapFunction<Long, String> {
    private final String release;
    private transient ValueState<String> origin;
    private transient ValueState<Long> count;

    Count(String release) {
      this.release = release;
    }

    public void open(Configuration configuration) {
      origin = getRuntimeContext().getState(new ValueStateDescriptor<>("origin", String.class));
      count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Long.class));
    }

    public String map(Long number) throws Exception {
      if (origin.value() == null) origin.update(UUID.randomUUID().toString());
      count.update(count.value() == null ? 1 : count.value() + 1);
      return String.format("counter %s %s %d %d", release, origin.value(), number, count.value());
    }
  }
}
