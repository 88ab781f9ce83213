// Runs programs of tests/streams/Barnabas.Streams.Tests/Programs.cs by Kafka's own library, and prints what they describe and write. usage: java StreamsTwin.java FILE
import java.nio.file.*;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.api.*;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.query.*;
import org.apache.kafka.streams.state.*;

public class StreamsTwin {
    // RocksDB waits for its disk a hundred times a program.
    static final String STATE = (Files.isWritable(Path.of("/dev/shm")) ? "/dev/shm" : System.getProperty("java.io.tmpdir")) + "/barnabas-twin-" + ProcessHandle.current().pid();

    static final JoinWindows NEAR = JoinWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(25), Duration.ofMillis(10)).before(Duration.ofMillis(10));

    static final TimeWindows HOPS = TimeWindows.ofSizeAndGrace(Duration.ofMillis(60), Duration.ofMillis(40)).advanceBy(Duration.ofMillis(30));
    static final SlidingWindows SLIDING = SlidingWindows.ofTimeDifferenceAndGrace(Duration.ofMillis(40), Duration.ofMillis(30));
    static final SessionWindows SESSIONS = SessionWindows.ofInactivityGapAndGrace(Duration.ofMillis(30), Duration.ofMillis(20));

    static final Duration HISTORY = Duration.ofMillis(80), GRACE = Duration.ofMillis(40);

    static int sum(String text) { int sum = 0; for (char letter : text.toCharArray()) sum += letter; return sum; }
    static String first(String value) { return value == null || value.isEmpty() || value.charAt(0) == 'z' ? null : value.substring(0, 1); }
    static String join(String one, String other) { String both = (one == null ? "" : one) + (other == null ? "" : other); return both.length() > 12 ? both.substring(both.length() - 12) : both; }

    public static void main(String[] args) throws Exception {
        Files.createDirectories(Path.of(STATE));
        StringBuilder out = new StringBuilder();
        List<String> program = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(args[0]))) {
            if (!line.equals("end")) { program.add(line); continue; }
            run(program, out);
            program.clear();
        }
        System.out.write(out.toString().getBytes(StandardCharsets.UTF_8));
        System.out.flush();
        // The drivers leave the folders of their applications.
        try (var left = Files.walk(Path.of(STATE))) { for (Path path : left.sorted(Comparator.reverseOrder()).toList()) Files.delete(path); }
    }

    static void run(List<String> program, StringBuilder out) {
        // Without this, Java's library merges topics before and behind process(), though that gives records other keys.
        StreamsBuilder builder = new StreamsBuilder(new TopologyConfig(new StreamsConfig(Map.of("application.id", "test", "bootstrap.servers", "none:1", "__enable.process.processValue.fix__", true))));
        Map<String, KStream<String, String>> streams = new HashMap<>();
        Map<String, KTable<String, String>> tables = new HashMap<>();
        List<String[]> input = new ArrayList<>();
        GlobalKTable<String, String> global = null;
        boolean isCaching = true, isOnDisk = program.contains("disk");
        Properties config = new Properties();
        for (String line : program) {
            String[] word = line.split(" ", -1);
            KStream<String, String> stream = word.length > 2 ? streams.get(word[2]) : null;
            KTable<String, String> table = word.length > 2 ? tables.get(word[2]) : null;
            switch (word[0]) {
                case "stream" -> streams.put(word[1], builder.stream(word[2]));
                case "timedstream" -> streams.put(word[1], builder.stream(word[2], Consumed.with((org.apache.kafka.streams.processor.TimestampExtractor)
                    (record, newest) -> record.timestamp() % 5 == 0 ? -1 : record.timestamp() - record.timestamp() % 20)));
                case "pattern" -> streams.put(word[1], builder.stream(java.util.regex.Pattern.compile(word[2])));
                case "table" -> tables.put(word[1], builder.table(word[2]));
                case "filter" -> streams.put(word[1], stream.filter((key, value) -> value != null && sum(value) % 3 != 0));
                case "filternot" -> streams.put(word[1], stream.filterNot((key, value) -> value == null || sum(value) % 4 == 0));
                case "mapvalues" -> streams.put(word[1], stream.mapValues(value -> value == null ? "none" : new StringBuilder(value).reverse().toString()));
                case "selectkey" -> streams.put(word[1], stream.selectKey((key, value) -> first(value)));
                case "map" -> streams.put(word[1], stream.map((key, value) -> KeyValue.pair(first(value), key)));
                case "flatmapvalues" -> streams.put(word[1], stream.flatMapValues(value -> value == null ? List.of() : List.of(value, value + "2")));
                case "peek" -> streams.put(word[1], stream.peek((key, value) -> { }));
                case "merge" -> streams.put(word[1], stream.merge(streams.get(word[3])));
                case "split" -> {
                    Map<String, KStream<String, String>> branches = stream.split(Named.as("split" + word[1])).branch((key, value) -> value != null && sum(value) % 2 == 0, Branched.as("even")).defaultBranch(Branched.as("rest"));
                    streams.put(word[1] + "a", branches.get("split" + word[1] + "even"));
                    streams.put(word[1] + "b", branches.get("split" + word[1] + "rest"));
                }
                case "repartition" -> streams.put(word[1], stream.repartition());
                case "count" -> tables.put(word[1], stream.groupByKey().count().mapValues(count -> Long.toString(count)));
                case "countby" -> tables.put(word[1], stream.groupBy((key, value) -> first(value)).count(Materialized.as("store" + word[1])).mapValues(count -> Long.toString(count)));
                case "reduce" -> tables.put(word[1], stream.groupByKey().reduce(StreamsTwin::join));
                case "aggregate" -> tables.put(word[1], stream.groupByKey().aggregate(() -> "", (key, value, all) -> join(all, value)));
                case "totable" -> tables.put(word[1], stream.toTable());
                case "tablefilter" -> tables.put(word[1], table.filter((key, value) -> sum(value) % 3 != 0));
                case "tablemap" -> tables.put(word[1], table.mapValues(value -> value + "!"));
                case "tostream" -> streams.put(word[1], table.toStream());
                case "join" -> streams.put(word[1], stream.join(tables.get(word[3]), StreamsTwin::join));
                case "leftjoin" -> streams.put(word[1], stream.leftJoin(tables.get(word[3]), (value, row) -> join(value, row == null ? "-" : row)));
                case "window" -> windowed(word[1], hops(stream).count().mapValues(count -> Long.toString(count)), streams);
                case "windowreduce" -> windowed(word[1], hops(stream).reduce(StreamsTwin::join), streams);
                case "session" -> windowed(word[1], sessions(stream).aggregate(() -> "", (key, value, all) -> join(all, value), (key, one, other) -> join(one, other)), streams);
                case "sessionreduce" -> windowed(word[1], sessions(stream).reduce(StreamsTwin::join), streams);
                case "tablejoin" -> tables.put(word[1], table.join(tables.get(word[3]), StreamsTwin::join));
                case "tableleftjoin" -> tables.put(word[1], table.leftJoin(tables.get(word[3]), StreamsTwin::join));
                case "tableouterjoin" -> tables.put(word[1], table.outerJoin(tables.get(word[3]), StreamsTwin::join));
                case "tablecount" -> tables.put(word[1], table.groupBy((key, value) -> KeyValue.pair(first(value), key)).count().mapValues(count -> Long.toString(count)));
                case "tablereduce" -> tables.put(word[1], table.groupBy((key, value) -> KeyValue.pair(first(value), value)).reduce(StreamsTwin::join, (all, value) -> join(value, all)));
                case "tableaggregate" -> tables.put(word[1], table.groupBy((key, value) -> KeyValue.pair(first(value), key))
                    .aggregate(() -> "0", (key, value, all) -> join(all, value), (key, value, all) -> join("-", join(all, value))));
                case "storedfilter" -> tables.put(word[1], table.filter((key, value) -> sum(value) % 3 != 0, Materialized.as("store" + word[1])));
                case "storedmap" -> tables.put(word[1], table.mapValues(value -> value + "!", Materialized.as("store" + word[1])));
                case "joinstream" -> streams.put(word[1], stream.join(streams.get(word[3]), StreamsTwin::join, NEAR));
                case "leftjoinstream" -> streams.put(word[1], stream.leftJoin(streams.get(word[3]), StreamsTwin::join, NEAR));
                case "outerjoinstream" -> streams.put(word[1], stream.outerJoin(streams.get(word[3]), StreamsTwin::join, NEAR));
                case "sliding" -> windowed(word[1], sliding(stream).count().mapValues(count -> Long.toString(count)), streams);
                case "slidingreduce" -> windowed(word[1], sliding(stream).reduce(StreamsTwin::join), streams);
                case "closedwindow" -> windowed(word[1], hops(stream).emitStrategy(EmitStrategy.onWindowClose()).count(retained()).mapValues(count -> Long.toString(count)), streams);
                case "closedsliding" -> windowed(word[1], sliding(stream).emitStrategy(EmitStrategy.onWindowClose()).reduce(StreamsTwin::join, retained()), streams);
                case "closedsession" -> windowed(word[1], sessions(stream).emitStrategy(EmitStrategy.onWindowClose()).reduce(StreamsTwin::join, retained()), streams);
                case "cogroup" -> tables.put(word[1], both(word, streams).aggregate(() -> ""));
                case "cogroupwindow" -> windowed(word[1], both(word, streams).windowedBy(HOPS).aggregate(() -> "", Materialized.with(Serdes.String(), Serdes.String())), streams);
                case "cogroupsliding" -> windowed(word[1], both(word, streams).windowedBy(SLIDING).aggregate(() -> "", Materialized.with(Serdes.String(), Serdes.String())), streams);
                case "cogroupsession" -> windowed(word[1], both(word, streams).windowedBy(SESSIONS).aggregate(() -> "", (key, one, other) -> join(one, other), Materialized.with(Serdes.String(), Serdes.String())), streams);
                case "tablesuppress" -> tables.put(word[1], table.suppress(Suppressed.untilTimeLimit(Duration.ofMillis(30), Suppressed.BufferConfig.maxRecords(3).emitEarlyWhenFull())));
                case "finalwindow" -> windowed(word[1], hops(stream).reduce(StreamsTwin::join).suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())), streams);
                case "finalsession" -> windowed(word[1], sessions(stream).count().suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())).mapValues(count -> Long.toString(count)), streams);
                case "global" -> global = builder.globalTable(word[1]);
                case "globaljoin" -> streams.put(word[1], stream.join(global, (key, value) -> first(value), StreamsTwin::join));
                case "globalleftjoin" -> streams.put(word[1], stream.leftJoin(global, (key, value) -> first(value), StreamsTwin::join));
                case "foreignjoin" -> tables.put(word[1], table.join(tables.get(word[3]), value -> first(value), StreamsTwin::join));
                case "foreignleftjoin" -> tables.put(word[1], table.leftJoin(tables.get(word[3]), value -> first(value), StreamsTwin::join));
                case "keyedjoin" -> streams.put(word[1], stream.join(tables.get(word[3]), (key, value, row) -> join(join(key, value), row)));
                case "keyedleftjoin" -> streams.put(word[1], stream.leftJoin(tables.get(word[3]), (key, value, row) -> join(join(key, value), row == null ? "-" : row)));
                case "keyedglobaljoin" -> streams.put(word[1], stream.join(global, (key, value) -> first(value), (key, value, row) -> join(join(key, value), row)));
                case "keyedouterjoin" -> streams.put(word[1], stream.outerJoin(streams.get(word[3]), (key, value, other) -> join(join(key, value), other), NEAR));
                case "foreignkeyedjoin" -> tables.put(word[1], table.join(tables.get(word[3]), (key, value) -> first(join(value, key)), StreamsTwin::join));
                case "processvalues" -> streams.put(word[1], stream.processValues(Twice::new));
                case "punctuate" -> {
                    builder.addStateStore(Stores.keyValueStoreBuilder(Stores.inMemoryKeyValueStore("store" + word[1]), Serdes.String(), Serdes.String()));
                    streams.put(word[1], stream.process(() -> new Punctual("store" + word[1]), "store" + word[1]));
                }
                case "globalstore" -> builder.addGlobalStore(Stores.keyValueStoreBuilder(Stores.inMemoryKeyValueStore("global"), Serdes.String(), Serdes.String()), word[1], Consumed.with(Serdes.String(), Serdes.String()), Reverser::new);
                case "globalread" -> streams.put(word[1], stream.process(GlobalReader::new));
                case "tabletransform" -> tables.put(word[1], table.transformValues(Timer::new));
                case "storedtransform" -> {
                    builder.addStateStore(Stores.keyValueStoreBuilder(Stores.inMemoryKeyValueStore("seen" + word[1]), Serdes.String(), Serdes.String()));
                    tables.put(word[1], table.transformValues(() -> new Rememberer("seen" + word[1]), Materialized.as("store" + word[1]), "seen" + word[1]));
                }
                case "unlimited" -> windowed(word[1], stream.groupByKey(Grouped.with(Serdes.String(), Serdes.String())).windowedBy(UnlimitedWindows.of().startOn(java.time.Instant.ofEpochMilli(1_020))).reduce(StreamsTwin::join), streams);
                case "uncachedcount" -> tables.put(word[1], stream.groupByKey().count(Materialized.<String, Long, KeyValueStore<org.apache.kafka.common.utils.Bytes, byte[]>>as("store" + word[1]).withCachingDisabled()).mapValues(count -> Long.toString(count)));
                case "versionedtable" -> tables.put(word[1], builder.table(word[2], StreamsTwin.<String>versioned(word[1])));
                case "versionedtotable" -> tables.put(word[1], stream.toTable(versioned(word[1])));
                case "versionedcount" -> tables.put(word[1], stream.groupByKey().count(versioned(word[1])).mapValues(count -> Long.toString(count)));
                case "versionedfilter" -> tables.put(word[1], table.filter((key, value) -> sum(value) % 3 != 0, versioned(word[1])));
                case "versionedmap" -> tables.put(word[1], table.mapValues(value -> value + "!", versioned(word[1])));
                case "versionedtransform" -> tables.put(word[1], table.transformValues(Timer::new, versioned(word[1])));
                case "versionedjoin" -> tables.put(word[1], table.join(tables.get(word[3]), StreamsTwin::join, versioned(word[1])));
                case "gracejoin" -> streams.put(word[1], stream.join(tables.get(word[3]), StreamsTwin::join, Joined.<String, String, String>as(null).withGracePeriod(GRACE)));
                case "graceleftjoin" -> streams.put(word[1], stream.filter((key, value) -> key != null).leftJoin(tables.get(word[3]), StreamsTwin::join, Joined.<String, String, String>as(null).withGracePeriod(GRACE)));
                case "processversions" -> {
                    String store = "store" + word[1];
                    builder.addStateStore(Stores.versionedKeyValueStoreBuilder(Stores.persistentVersionedKeyValueStore(store, Versions.HISTORY), Serdes.String(), Serdes.String()));
                    streams.put(word[1], stream.processValues(() -> new Versions(store), store));
                }
                case "nocache" -> isCaching = false;
                case "disk" -> { }
                case "optimize" -> config.put("topology.optimization", word[1]);
                case "to" -> stream.to(word[1]);
                case "in", "clock" -> input.add(word);
                default -> {
                    if (!word[0].endsWith("store")) throw new IllegalArgumentException(line);
                    streams.put(word[1], stored(builder, stream, word[0], "store" + word[1], isOnDisk));
                }
            }
        }
        Topology topology;
        try {
            topology = builder.build(config);
        } catch (org.apache.kafka.streams.errors.StreamsException cannotMerge) {
            out.append("refused\nend\n");
            return;
        }
        out.append(topology.describe());
        config.put("application.id", "test");
        config.put("bootstrap.servers", "none:1");
        config.put("default.key.serde", Serdes.StringSerde.class.getName());
        config.put("default.value.serde", Serdes.StringSerde.class.getName());
        config.put("state.dir", STATE);
        if (!isCaching) config.put("statestore.cache.max.bytes", "0");
        if (!isOnDisk) config.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class.getName());
        try (TopologyTestDriver driver = new TopologyTestDriver(topology, config, java.time.Instant.EPOCH)) {
            Map<String, TestInputTopic<String, String>> topics = new HashMap<>();
            for (String[] word : input) {
                if (word[0].equals("clock")) {
                    driver.advanceWallClockTime(Duration.ofMillis(Long.parseLong(word[1])));
                    continue;
                }
                topics.computeIfAbsent(word[1], topic -> driver.createInputTopic(topic, new StringSerializer(), new StringSerializer()))
                    .pipeInput(word[2].isEmpty() ? null : word[2], word[3].isEmpty() ? null : word[3], Long.parseLong(word[4]));
            }
            for (String topic : new TreeSet<>(driver.producedTopicNames())) {
                TestOutputTopic<byte[], byte[]> records = driver.createOutputTopic(topic, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                while (!records.isEmpty()) {
                    var record = records.readRecord();
                    out.append(topic).append(' ').append(hex(record.key())).append(' ').append(hex(record.value())).append(' ').append(record.timestamp()).append('\n');
                }
            }
        }
        out.append("end\n");
    }

    static <V, S extends org.apache.kafka.streams.processor.StateStore> Materialized<String, V, S> retained() {
        return Materialized.<String, V, S>with(null, null).withRetention(Duration.ofDays(1));
    }

    static <V> Materialized<String, V, KeyValueStore<Bytes, byte[]>> versioned(String name) {
        return Materialized.as(Stores.persistentVersionedKeyValueStore("store" + name, HISTORY));
    }

    static TimeWindowedKStream<String, String> hops(KStream<String, String> stream) {
        return stream.groupByKey(Grouped.with(Serdes.String(), Serdes.String())).windowedBy(HOPS);
    }

    static TimeWindowedKStream<String, String> sliding(KStream<String, String> stream) {
        return stream.groupByKey(Grouped.with(Serdes.String(), Serdes.String())).windowedBy(SLIDING);
    }

    static CogroupedKStream<String, String> both(String[] word, Map<String, KStream<String, String>> streams) {
        return streams.get(word[2]).groupByKey().<String>cogroup((key, value, all) -> join(all, value)).cogroup(streams.get(word[3]).groupByKey(Grouped.as("group" + word[1])), (key, value, all) -> join(value, all));
    }

    static SessionWindowedKStream<String, String> sessions(KStream<String, String> stream) {
        return stream.groupByKey(Grouped.with(Serdes.String(), Serdes.String())).windowedBy(SESSIONS);
    }

    static void windowed(String name, KTable<Windowed<String>, String> table, Map<String, KStream<String, String>> streams) {
        KStream<Windowed<String>, String> rows = table.toStream();
        rows.to("windows" + name);
        streams.put(name, rows.selectKey((key, value) -> key.key() + key.window().start() + "-" + key.window().end()));
    }

    static class Twice extends ContextualFixedKeyProcessor<String, String, String> {
        @Override public void process(FixedKeyRecord<String, String> record) {
            context().forward(record);
            context().forward(record.withValue(join(record.value(), "2")).withTimestamp(record.timestamp() + 1));
        }
    }

    static class Reverser extends ContextualProcessor<String, String, Void, Void> {
        @Override public void process(Record<String, String> record) {
            KeyValueStore<String, String> store = context().getStateStore("global");
            if (record.key() != null) store.put(record.key(), record.value() == null ? null : join(new StringBuilder(record.value()).reverse().toString(), "g"));
        }
    }

    static class GlobalReader extends ContextualProcessor<String, String, String, String> {
        @Override public void process(Record<String, String> record) {
            ReadOnlyKeyValueStore<String, String> store = context().getStateStore("global");
            String first = first(record.value()), found = first == null ? null : store.get(first);
            StringBuilder all = new StringBuilder();
            try (var rows = store.all()) { rows.forEachRemaining(row -> all.append(row.key)); }
            context().forward(record.withValue(found == null ? all.toString() : found));
        }
    }

    static class Timer implements ValueTransformerWithKey<String, String, String> {
        org.apache.kafka.streams.processor.ProcessorContext context;
        @Override public void init(org.apache.kafka.streams.processor.ProcessorContext context) { this.context = context; }
        @Override public String transform(String key, String value) { return first(value) == null ? null : join(value, Long.toString(context.timestamp() % 10)); }
        @Override public void close() { }
    }

    static class Rememberer implements ValueTransformerWithKey<String, String, String> {
        final String name;
        KeyValueStore<String, String> seen;
        Rememberer(String name) { this.name = name; }
        @Override public void init(org.apache.kafka.streams.processor.ProcessorContext context) { seen = context.getStateStore(name); }
        @Override public String transform(String key, String value) {
            String before = seen.get(key);
            seen.put(key, value);
            return value == null ? before : join(before, value);
        }
        @Override public void close() { }
    }

    // The processors of StorePrograms.cs.
    static KStream<String, String> stored(StreamsBuilder builder, KStream<String, String> stream, String kind, String name, boolean isOnDisk) {
        Duration retention = Duration.ofMillis(150), size = Duration.ofMillis(50);
        Serde<String> text = Serdes.String();
        String plain = kind.replace("cached", "");
        StoreBuilder<?> store = switch (plain) {
            case "keystore" -> Stores.keyValueStoreBuilder(isOnDisk ? Stores.persistentKeyValueStore(name) : Stores.inMemoryKeyValueStore(name), text, text);
            case "timedkeystore" -> Stores.timestampedKeyValueStoreBuilder(isOnDisk ? Stores.persistentTimestampedKeyValueStore(name) : Stores.inMemoryKeyValueStore(name), text, text);
            case "windowstore" -> Stores.windowStoreBuilder(isOnDisk ? Stores.persistentWindowStore(name, retention, size, false) : Stores.inMemoryWindowStore(name, retention, size, false), text, text);
            case "timedwindowstore" -> Stores.timestampedWindowStoreBuilder(isOnDisk ? Stores.persistentTimestampedWindowStore(name, retention, size, false) : Stores.inMemoryWindowStore(name, retention, size, false), text, text);
            default -> Stores.sessionStoreBuilder(isOnDisk ? Stores.persistentSessionStore(name, retention) : Stores.inMemorySessionStore(name, retention), text, text);
        };
        builder.addStateStore(kind.equals(plain) ? store : store.withCachingEnabled());
        if (kind.equals("cachedkeystore") || kind.startsWith("cached") && kind.contains("window")) stream = stream.filter((key, value) -> value != null);
        return stream.process(() -> switch (plain) {
            case "keystore" -> new Keys(name);
            case "timedkeystore" -> new TimedKeys(name);
            case "windowstore" -> new Windows(name);
            case "timedwindowstore" -> new TimedWindows(name);
            default -> new Sessions(name);
        }, name);
    }

    static class Punctual extends ContextualProcessor<String, String, String, String> {
        final String name;
        KeyValueStore<String, String> store;
        Punctual(String name) { this.name = name; }
        @Override public void init(ProcessorContext<String, String> context) {
            super.init(context);
            store = context.getStateStore(name);
            context.schedule(Duration.ofMillis(45), org.apache.kafka.streams.processor.PunctuationType.STREAM_TIME, time -> tell("stream", time));
            context.schedule(java.time.Instant.ofEpochMilli(1_001), Duration.ofMillis(90), org.apache.kafka.streams.processor.PunctuationType.STREAM_TIME, time -> tell("later", time));
            context.schedule(Duration.ofMillis(100), org.apache.kafka.streams.processor.PunctuationType.WALL_CLOCK_TIME, time -> tell("clock", time));
        }
        void tell(String kind, long time) {
            context().forward(new Record<>(kind, text(store.all()), time));
            store.put(kind, Long.toString(time));
        }
        @Override public void process(Record<String, String> record) {
            if (record.key() != null) store.put(record.key(), record.value());
            context().forward(record);
        }
    }

    static <K, V> String text(KeyValueIterator<K, V> rows) {
        StringBuilder text = new StringBuilder();
        try (rows) { rows.forEachRemaining(row -> text.append(row.key).append('=').append(row.value).append(',')); }
        return text.toString();
    }

    static String sorted(KeyValueIterator<Windowed<String>, String> rows) {
        List<String> all = new ArrayList<>();
        try (rows) { rows.forEachRemaining(row -> all.add(row.key.key() + row.key.window().start() + "-" + row.key.window().end() + "=" + row.value + ",")); }
        Collections.sort(all);
        return String.join("", all);
    }

    static String sessions(KeyValueIterator<Windowed<String>, String> rows) {
        StringBuilder text = new StringBuilder();
        try (rows) { rows.forEachRemaining(row -> text.append(row.key.window().start()).append('-').append(row.key.window().end()).append('=').append(row.value).append(',')); }
        return text.toString();
    }

    static abstract class Putter<S extends org.apache.kafka.streams.processor.StateStore> extends ContextualProcessor<String, String, String, String> {
        final String name;
        Putter(String name) { this.name = name; }
        @Override public void process(Record<String, String> record) {
            if (record.key() == null) return;
            S store = context().getStateStore(name);
            context().forward(record.withValue(put(store, record.key(), record.value(), record.timestamp())).withTimestamp(record.timestamp() + 3));
            putMore(store, record.key(), record.value(), record.timestamp());
        }
        abstract String put(S store, String key, String value, long time);
        void putMore(S store, String key, String value, long time) { }
    }

    static class Keys extends Putter<KeyValueStore<String, String>> {
        Keys(String name) { super(name); }
        @Override String put(KeyValueStore<String, String> store, String key, String value, long time) {
            String old = store.get(key);
            if (value == null) store.delete(key);
            else if (sum(value) % 3 == 0) store.putIfAbsent(key, value);
            else store.put(key, join(old, value));
            return text(store.range("b", null)) + text(store.reverseRange("a", "c")) + text(store.reverseAll()) + text(store.prefixScan("c", new StringSerializer()));
        }
        @Override void putMore(KeyValueStore<String, String> store, String key, String value, long time) { store.put(key + "c", value); }
    }

    static class TimedKeys extends Putter<TimestampedKeyValueStore<String, String>> {
        TimedKeys(String name) { super(name); }
        @Override String put(TimestampedKeyValueStore<String, String> store, String key, String value, long time) {
            ValueAndTimestamp<String> old = store.get(key);
            if (value == null) store.delete(key);
            else store.put(key, ValueAndTimestamp.make(join(old == null ? null : old.value(), value), old == null ? time : old.timestamp() + 1));
            StringBuilder text = new StringBuilder();
            try (var rows = store.all()) { rows.forEachRemaining(row -> text.append(row.key).append('=').append(row.value.value()).append('@').append(row.value.timestamp()).append(',')); }
            return text.toString();
        }
    }

    static class Windows extends Putter<WindowStore<String, String>> {
        Windows(String name) { super(name); }
        @Override String put(WindowStore<String, String> store, String key, String value, long time) {
            long start = time / 50 * 50;
            String old = store.fetch(key, start);
            store.put(key, value == null ? null : join(old, value), start);
            return text(store.fetch(key, time - 100, time)) + text(store.backwardFetch(key, time - 300, time + 100)) + sorted(store.fetchAll(time - 60, time + 60)) + sorted(store.all());
        }
        @Override void putMore(WindowStore<String, String> store, String key, String value, long time) { store.put(key + "w", value, time); }
    }

    static class TimedWindows extends Putter<TimestampedWindowStore<String, String>> {
        TimedWindows(String name) { super(name); }
        @Override String put(TimestampedWindowStore<String, String> store, String key, String value, long time) {
            long start = time / 50 * 50;
            ValueAndTimestamp<String> old = store.fetch(key, start);
            store.put(key, value == null ? null : ValueAndTimestamp.make(join(old == null ? null : old.value(), value), old == null ? time : old.timestamp() + 1), start);
            StringBuilder text = new StringBuilder();
            try (var rows = store.fetch(key, 0, time)) { rows.forEachRemaining(row -> text.append(row.key).append('=').append(row.value.value()).append('@').append(row.value.timestamp()).append(',')); }
            return text.toString();
        }
    }

    static class Sessions extends Putter<SessionStore<String, String>> {
        Sessions(String name) { super(name); }
        @Override String put(SessionStore<String, String> store, String key, String value, long time) {
            List<KeyValue<Windowed<String>, String>> near = new ArrayList<>();
            try (var rows = store.findSessions(key, time - 30, time + 30)) { rows.forEachRemaining(near::add); }
            long start = time, end = time;
            for (var row : near) {
                store.remove(row.key);
                value = join(row.value, value);
                start = Math.min(start, row.key.window().start());
                end = Math.max(end, row.key.window().end());
            }
            store.put(new Windowed<>(key, new SessionWindow(start, end)), value);
            String now = store.fetchSession(key, start, end);
            return (now == null ? "none" : now) + sessions(store.fetch(key)) + sessions(store.backwardFindSessions(key, time - 100, time));
        }
    }

    static class Versions extends ContextualFixedKeyProcessor<String, String, String> {
        static final Duration HISTORY = Duration.ofSeconds(3);
        final String name;
        VersionedKeyValueStore<String, String> store;

        Versions(String name) { this.name = name; }

        @Override public void init(FixedKeyProcessorContext<String, String> context) {
            super.init(context);
            store = context.getStateStore(name);
        }

        @Override public void process(FixedKeyRecord<String, String> record) {
            if (record.key() == null) return;
            long time = Math.max(0, record.timestamp() * 40 - sum(record.value() == null ? "" : record.value()) * 7 % 5_000);
            StringBuilder text = new StringBuilder();
            if (record.value() == null) text.append('d').append(text(store.delete(record.key(), time)));
            else {
                long end = store.put(record.key(), record.value(), time);
                text.append('p').append(end == VersionedKeyValueStore.PUT_RETURN_CODE_NOT_PUT ? "x" : Long.toString(end));
            }
            text.append(' ').append(text(store.get(record.key())));
            for (long asOf : new long[] { time, time - 1_500, time + 700 }) text.append(' ').append(text(store.get(record.key(), asOf)));
            // Without toTime: up to a time, the query misses values that ended in a later segment than that time's.
            MultiVersionedKeyQuery<String, String> query = MultiVersionedKeyQuery.<String, String>withKey(record.key()).fromTime(java.time.Instant.ofEpochMilli(time - 2_500)).withAscendingTimestamps();
            try (VersionedRecordIterator<String> all = store.query(query, PositionBound.unbounded(), new QueryConfig(false)).getResult()) {
                while (all.hasNext()) {
                    VersionedRecord<String> version = all.next();
                    if (version.timestamp() > time + 2_000) break;
                    text.append(' ').append(text(version)).append('-').append(version.validTo().map(end -> Long.toString(end)).orElse(""));
                }
            }
            context().forward(record.withValue(text.toString()));
        }

        static String text(VersionedRecord<String> version) { return version == null ? "none" : version.value() + "@" + version.timestamp(); }
    }

    static String hex(byte[] bytes) { return bytes == null ? "null" : HexFormat.of().withUpperCase().formatHex(bytes); }
}
