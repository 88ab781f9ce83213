// Counts words as the applications of HandOverTests.cs do. usage: java StreamsApp.java BOOTSTRAP APPLICATION GUARANTEE OPTIMIZATION PROTOCOL FOLDER
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.state.Stores;

public class StreamsApp {
    public static void main(String[] args) throws Exception {
        Properties config = new Properties();
        config.put("bootstrap.servers", args[0]);
        config.put("application.id", args[1]);
        config.put("processing.guarantee", args[2]);
        config.put("topology.optimization", args[3]);
        config.put("group.protocol", args[4]);
        if (args[4].equals("classic")) config.put("session.timeout.ms", "10000");
        config.put("topic.retention.ms", "86400001");
        config.put("commit.interval.ms", "100");
        config.put("state.dir", args[5] + "/streams-" + ProcessHandle.current().pid());
        config.put("default.key.serde", Serdes.StringSerde.class.getName());
        config.put("default.value.serde", Serdes.StringSerde.class.getName());
        StreamsBuilder builder = new StreamsBuilder();
        KStream<String, String> lines = builder.stream("lines");
        lines.flatMapValues(line -> Arrays.asList(line.split(" "))).groupBy((key, word) -> word).count().toStream().to("counts", Produced.with(Serdes.String(), Serdes.Long()));
        KTable<String, String> names = builder.table("names");
        KStream<String, String> keyed = lines.selectKey((key, line) -> line.split(" ")[0]);
        keyed.join(names, (line, name) -> line + name).to("joined");
        keyed.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMinutes(1))).count();
        keyed.groupByKey().windowedBy(SessionWindows.ofInactivityGapWithNoGrace(Duration.ofMinutes(1))).count();
        keyed.leftJoin(lines, (one, other) -> one + other, JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofMinutes(1))).to("joined");
        names.join(builder.table("others"), name -> name, (name, other) -> name + other).toStream().to("joined");
        keyed.groupByKey().windowedBy(UnlimitedWindows.of()).count();
        builder.addStateStore(Stores.windowStoreBuilder(Stores.persistentWindowStore("recent", Duration.ofHours(1), Duration.ofMinutes(1), false), Serdes.String(), Serdes.String()));
        builder.addStateStore(Stores.sessionStoreBuilder(Stores.persistentSessionStore("visits", Duration.ofHours(1)), Serdes.String(), Serdes.String()).withLoggingEnabled(Map.of("min.insync.replicas", "1")));
        builder.addGlobalStore(Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("rates"), Serdes.String(), Serdes.String()), "rates", Consumed.with(Serdes.String(), Serdes.String()), Silent::new);
        names.transformValues(Same::new, Materialized.as("same"), "recent", "visits");
        KafkaStreams streams = new KafkaStreams(builder.build(config), config);
        streams.setStateListener((now, before) -> { System.out.println(now); System.out.flush(); });
        streams.start();
        System.in.read();
        streams.close();
        System.out.println("closed");
    }

    static class Silent extends ContextualProcessor<String, String, Void, Void> {
        @Override public void process(org.apache.kafka.streams.processor.api.Record<String, String> record) { }
    }

    static class Same implements ValueTransformerWithKey<String, String, String> {
        @Override public void init(org.apache.kafka.streams.processor.ProcessorContext context) { }
        @Override public String transform(String key, String value) { return value; }
        @Override public void close() { }
    }
}
