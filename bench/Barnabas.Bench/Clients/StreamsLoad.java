// What StreamsLoad.cs does, with Kafka's own library. usage: java StreamsLoad.java KIND GUARANTEE SERVERS INPUT OUTPUT OTHER_INPUT RECORDS [KEYS]
import java.lang.management.ManagementFactory;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.KeyValueStore;

public class StreamsLoad {
    static volatile long begin, cpu;

    static long cpu() { return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime(); }

    static long peakResidentMegabytes() throws Exception {
        for (String line : Files.readAllLines(Path.of("/proc/self/status")))
            if (line.startsWith("VmHWM:")) return Long.parseLong(line.replaceAll("\\D", "")) / 1024;
        throw new IllegalStateException("/proc/self/status has no VmHWM");
    }

    public static void main(String[] args) throws Exception {
        if (args[0].equals("table")) {
            runTable(args[1], args[2], Integer.parseInt(args[3]));
            return;
        }
        String topic = args[3], output = args[4];
        int records = Integer.parseInt(args[6]), warmUp = records / 3, keys = args.length > 7 ? Integer.parseInt(args[7]) : 0;
        AtomicInteger seen = new AtomicInteger();
        CountDownLatch end = new CountDownLatch(1);
        StreamsBuilder builder = new StreamsBuilder();
        ForeachAction<String, String> counter = (key, value) -> {
            int number = seen.incrementAndGet();
            if (number == warmUp) { cpu = cpu(); begin = System.nanoTime(); }
            else if (number == records) end.countDown();
        };
        Supplier<KStream<String, String>> input = () -> builder.<String, String>stream(topic).peek(counter);
        switch (args[0]) {
            case "map" -> input.get().mapValues(value -> value + "!").to(output);
            case "count" -> input.get().groupByKey().count().toStream().to(output, Produced.with(Serdes.String(), Serdes.Long()));
            case "window", "large" -> input.get().groupByKey()
                .windowedBy(TimeWindows.ofSizeWithNoGrace(args[0].equals("large") ? Duration.ofDays(30) : Duration.ofMinutes(1)))
                .count().toStream((key, count) -> key.key()).to(output, Produced.with(Serdes.String(), Serdes.Long()));
            case "join" -> input.get().join(builder.<String, String>table(args[5]), (value, row) -> value + row).to(output);
            case "stream-join" -> builder.<String, String>stream(topic)
                .join(builder.<String, String>stream(args[5]), (left, right) -> left + right,
                    JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(keys / 2), Duration.ofMinutes(1)))
                .peek(counter).to(output);
            case "suppress" -> input.get().groupByKey(Grouped.with(Serdes.String(), Serdes.String()))
                .windowedBy(TimeWindows.ofSizeWithNoGrace(Duration.ofMillis(2 * keys)))
                .count().suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()))
                .toStream((key, count) -> key.key()).to(output, Produced.with(Serdes.String(), Serdes.Long()));
            case "foreign-key-join" -> {
                boolean[] isJoined = new boolean[records];
                builder.<String, String>table(topic)
                    .join(builder.<String, String>table(args[5]), (String row) -> row.substring(0, 8), (String row, String foreign) -> foreign + row)
                    .toStream().peek((key, value) -> {
                        int row = Integer.parseInt(key);
                        if (value != null && value.startsWith("n") && !isJoined[row]) { isJoined[row] = true; counter.apply(key, value); }
                    }).to(output);
            }
            default -> throw new IllegalArgumentException(args[0]);
        }
        Properties config = config(topic + "-there", args[2]);
        config.put("processing.guarantee", args[1]);
        config.put("statestore.cache.max.bytes", args[0].equals("suppress") || args[0].equals("foreign-key-join") ? "0" : "67108864");
        KafkaStreams streams = new KafkaStreams(builder.build(), config);
        streams.start();
        end.await();
        double seconds = (System.nanoTime() - begin) / 1e9;
        System.out.printf(Locale.ROOT, "%.0f %.3f 0%n", (records - warmUp) / seconds, (cpu() - cpu) / 1e3 / (records - warmUp));
        if (args[0].equals("large")) System.out.println(peakResidentMegabytes());
        System.out.flush();
        streams.close(Duration.ofSeconds(20));
        streams.cleanUp();
    }

    static void runTable(String servers, String table, int changes) throws Exception {
        AtomicInteger seen = new AtomicInteger();
        CountDownLatch end = new CountDownLatch(1);
        StreamsBuilder builder = new StreamsBuilder();
        builder.table(table, Materialized.<String, String, KeyValueStore<Bytes, byte[]>>as("rows")).toStream()
            .foreach((key, value) -> { if (seen.incrementAndGet() == changes) end.countDown(); });
        Properties config = config(table + "-rows", servers);
        config.put("statestore.cache.max.bytes", "0");
        // The other library comes next: a classic group would wait for this member.
        config.put("group.protocol", "streams");
        long start = System.nanoTime();
        KafkaStreams streams = new KafkaStreams(builder.build(), config);
        streams.start();
        end.await();
        System.out.printf(Locale.ROOT, "%.3f %.3f%n", (System.nanoTime() - start) / 1e9, cpu() / 1e9);
        System.out.flush();
        streams.close(Duration.ofSeconds(20));
        streams.cleanUp();
    }

    static Properties config(String application, String servers) {
        Properties config = new Properties();
        config.put("application.id", application);
        config.put("bootstrap.servers", servers);
        config.put("num.stream.threads", "2");
        config.put("batch.size", "65536");
        config.put("auto.offset.reset", "earliest");
        config.put("state.dir", System.getProperty("java.io.tmpdir") + "/" + application);
        config.put("default.key.serde", Serdes.StringSerde.class.getName());
        config.put("default.value.serde", Serdes.StringSerde.class.getName());
        return config;
    }
}
