import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

/** Loads the classes that most tests need, for the class data archive of java.sh. The argument is an empty directory. */
public class ClassDataWorkload {
    public static void main(String[] args) {
        try {
            run(Path.of(args[0]));
            System.exit(0);
        } catch (Exception error) {
            // The broker's threads would keep the JVM running.
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private static void run(Path directory) throws Exception {
        String broker, controller;
        try (var first = new ServerSocket(0, 1, InetAddress.getLoopbackAddress()); var second = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            broker = "localhost:" + first.getLocalPort();
            controller = "localhost:" + second.getLocalPort();
        }
        var file = Files.write(directory.resolve("server.properties"), List.of(
            "process.roles=broker,controller", "node.id=1", "log.dirs=" + directory.resolve("data"),
            "listeners=PLAINTEXT://" + broker + ",CONTROLLER://" + controller,
            "controller.listener.names=CONTROLLER", "controller.quorum.voters=1@" + controller,
            "offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0")).toString();
        kafka.tools.StorageTool.execute(new String[] {"format", "-t", Uuid.randomUuid().toString(), "-c", file}, System.out);
        var server = new kafka.server.KafkaRaftServer(kafka.server.KafkaConfig.fromProps(Utils.loadProps(file)), Time.SYSTEM);
        server.startup();
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", "g", "auto.offset.reset", "earliest");
        try (var admin = Admin.create(settings);
            var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
            var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
            producer.send(new ProducerRecord<>("t", "value")).get();
            consumer.subscribe(List.of("t"));
            consumer.poll(Duration.ofSeconds(60));
        }
        server.shutdown();
    }
}
