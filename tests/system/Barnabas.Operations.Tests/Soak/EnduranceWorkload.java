import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.ByteUtils;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.KeyValueStore;

/**
 * The Java clients of EnduranceTests.cs: EnduranceWorkload BOOTSTRAP CLIENT_PROPERTIES VALUES_FILE SCHEMA_ID STATE_DIRECTORY. One transactional producer
 * writes a reading of each sensor every 50 ms, and an exactly-once Streams application counts the readings. Any line on standard input stops the producer.
 * No error is retried, so an error of either client ends the program.
 */
public class EnduranceWorkload {
    static final int SENSORS = 3, COMMITS_PER_ABORT = 100;
    static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
        Properties client = new Properties();
        try (Reader reader = Files.newBufferedReader(Path.of(args[1]))) {
            client.load(reader);
        }
        client.put("bootstrap.servers", args[0]);
        List<String> values = Files.readAllLines(Path.of(args[2]));
        int schemaId = Integer.parseInt(args[3]);
        startStreams((Properties) client.clone(), schemaId, args[4]);

        client.put("transactional.id", "sensor-producer");
        try (KafkaProducer<String, byte[]> producer = new KafkaProducer<>(client, new StringSerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            long commits = 0;
            for (long start = System.nanoTime(); System.in.available() == 0; ) {
                long sequence = commits + 1;
                Reading reading = new Reading(0, sequence, 0, Double.parseDouble(values.get((int) (sequence % values.size()))));
                if (sequence % COMMITS_PER_ABORT == 0) {
                    send(producer, reading, schemaId);
                    producer.flush();
                    producer.abortTransaction();
                }
                send(producer, reading, schemaId);
                producer.commitTransaction();
                if (++commits % 20 == 0)
                    System.out.println("committed " + commits);
                TimeUnit.NANOSECONDS.sleep(start + commits * INTERVAL_NANOS - System.nanoTime());
            }
            System.out.println("stopped " + commits);
        }
    }

    static void send(KafkaProducer<String, byte[]> producer, Reading reading, int schemaId) {
        producer.beginTransaction();
        for (int sensor = 0; sensor < SENSORS; sensor++) {
            byte[] value = new Reading(sensor, reading.sequence, 0, reading.temperature).toAvro(schemaId);
            producer.send(new ProducerRecord<>("sensor-readings", sensor, "sensor_" + sensor, value));
        }
    }

    static void startStreams(Properties settings, int schemaId, String stateDirectory) {
        settings.put("application.id", "sensor-counter");
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("state.dir", stateDirectory);
        settings.put("topic.segment.bytes", "1048576");
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("sensor-readings", Consumed.with(Serdes.String(), Serdes.ByteArray()))
            .groupByKey()
            .aggregate(
                () -> new Reading(0, 0, 0, 0).toAvro(schemaId),
                (key, value, previous) -> Reading.fromAvro(value).withCount(Reading.fromAvro(previous).count + 1).toAvro(schemaId),
                Materialized.<String, byte[], KeyValueStore<Bytes, byte[]>>as("counts")
                    .withKeySerde(Serdes.String()).withValueSerde(Serdes.ByteArray()).withCachingDisabled())
            .toStream()
            .to("sensor-counts");
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.setUncaughtExceptionHandler(error -> {
            fail(error);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }

    static void fail(Throwable error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    /** A record of the test's Avro schema, in the registry's wire format. */
    record Reading(long sensor, long sequence, long count, double temperature) {
        Reading withCount(long newCount) {
            return new Reading(sensor, sequence, newCount, temperature);
        }

        byte[] toAvro(int schemaId) {
            ByteBuffer buffer = ByteBuffer.allocate(64).put((byte) 0).putInt(schemaId);
            for (long field : new long[] {sensor, sequence, count})
                ByteUtils.writeVarlong(field, buffer);
            buffer.order(ByteOrder.LITTLE_ENDIAN).putDouble(temperature);
            return Arrays.copyOf(buffer.array(), buffer.position());
        }

        static Reading fromAvro(byte[] bytes) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes).position(5).order(ByteOrder.LITTLE_ENDIAN);
            return new Reading(ByteUtils.readVarlong(buffer), ByteUtils.readVarlong(buffer), ByteUtils.readVarlong(buffer), buffer.getDouble());
        }
    }
}
