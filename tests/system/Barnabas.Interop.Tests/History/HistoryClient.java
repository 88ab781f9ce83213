import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Prints the events that ClientHistory.cs describes, with Apache Kafka's client. Arguments: bootstrap servers, seed. */
public class HistoryClient {
    static final String TOPIC = "history";
    static final Duration POLL_TIMEOUT = Duration.ofMillis(300);
    static volatile boolean stopsProducing;
    static String bootstrap;

    public static void main(String[] args) throws Exception {
        bootstrap = args[0];
        long seed = Long.parseLong(args[1]);
        Thread producer = start(() -> produce(new Random(seed)));
        start(() -> rejoin(new Random(seed + 1), HistoryClient::consume));
        start(() -> rejoin(new Random(seed + 2), HistoryClient::share));
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String command; (command = input.readLine()) != null; System.out.println(command)) {
            if (command.equals("stop")) {
                stopsProducing = true;
                producer.join();
            }
        }
    }

    interface Work {
        void run() throws InterruptedException;
    }

    static Thread start(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (Exception error) {
                System.out.println("fatal " + error + " " + error.getCause());
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    static void produce(Random random) throws InterruptedException {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", "java", "transaction.timeout.ms", 300000);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            for (int number = 0; !stopsProducing; number++) {
                String name = "java-" + number;
                producer.beginTransaction();
                try {
                    for (int index = 0; index < 4; index++) {
                        producer.send(new ProducerRecord<>(TOPIC, random.nextInt(6), null, name + "/" + index));
                        Thread.sleep(random.nextInt(30));
                    }
                    producer.flush();
                    if (random.nextInt(5) > 0) {
                        System.out.println("committing " + name);
                        producer.commitTransaction();
                        System.out.println("committed " + name);
                        continue;
                    }
                } catch (KafkaException error) {
                    System.out.println("error " + name + " " + error + " " + error.getCause());
                }
                // Throws if the error was fatal.
                producer.abortTransaction();
                System.out.println("aborted " + name);
            }
        }
    }

    /** Replaces a group member every few seconds. */
    static void rejoin(Random random, LongConsumer member) {
        while (true)
            member.accept(System.currentTimeMillis() + random.nextInt(4000, 15000));
    }

    static void consume(long until) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", "consumers", "group.protocol", "consumer",
            "enable.auto.commit", false, "auto.offset.reset", "earliest", "isolation.level", "read_committed");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            for (long started; (started = System.currentTimeMillis()) < until; ) {
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                for (var record : consumer.poll(POLL_TIMEOUT)) {
                    System.out.println("consumed " + record.partition() + " " + record.offset() + " " + record.value() + " " + started);
                    offsets.put(new TopicPartition(TOPIC, record.partition()), new OffsetAndMetadata(record.offset() + 1));
                }
                try {
                    consumer.commitSync(offsets);
                    offsets.forEach((partition, committed) ->
                        System.out.println("offset " + partition.partition() + " " + committed.offset() + " " + System.currentTimeMillis()));
                } catch (KafkaException error) {
                    System.out.println("error " + error);
                }
            }
        }
    }

    static void share(long until) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "group.id", "queue", "share.acknowledgement.mode", "explicit");
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            while (System.currentTimeMillis() < until) {
                var records = consumer.poll(POLL_TIMEOUT);
                for (var record : records) {
                    System.out.println("delivered " + record.partition() + " " + record.offset() + " " + record.value());
                    consumer.acknowledge(record);
                }
                Map<Integer, Optional<KafkaException>> errors = new HashMap<>();
                consumer.commitSync().forEach((partition, error) -> errors.put(partition.partition(), error));
                for (var record : records) {
                    if (Optional.empty().equals(errors.get(record.partition())))
                        System.out.println("accepted " + record.partition() + " " + record.offset());
                }
            }
        }
    }
}
