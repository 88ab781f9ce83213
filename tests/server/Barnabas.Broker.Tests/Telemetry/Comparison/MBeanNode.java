import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.management.Attribute;
import javax.management.MBeanAttributeInfo;
import javax.management.ObjectName;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupMetadataManager;

/** Formats and runs an Apache Kafka node. For each input byte, prints its MBeans under their exporter names. Arguments: PROPERTIES CLUSTER_ID. */
public class MBeanNode {
    public static void main(String[] args) {
        try {
            kafka.tools.StorageTool.execute(new String[] {"format", "-c", args[0], "-t", args[1]}, System.err);
            var node = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(args[0]), false), Time.SYSTEM);
            node.startup();
            while (System.in.read() >= 0) {
                updateGroupCounts(node);
                for (ObjectName bean : ManagementFactory.getPlatformMBeanServer().queryNames(new ObjectName("kafka.*:*"), null))
                    print(bean);
                System.out.println("END");
            }
        } catch (Exception e) {
            e.printStackTrace();
        }
        Runtime.getRuntime().halt(0);
    }

    // Kafka runs this update only once a minute. The groups do not change during a scrape.
    private static void updateGroupCounts(KafkaRaftServer node) throws Exception {
        Object broker = ((scala.Option<?>) field(node, "broker")).get();
        for (Object shard : ((Map<?, ?>) field(broker, "groupCoordinator", "runtime", "coordinators")).values())
            ((GroupMetadataManager) field(shard, "coordinator", "coordinator", "groupMetadataManager")).updateGroupSizeCounter();
    }

    private static Object field(Object owner, String... path) throws Exception {
        for (String name : path) {
            var field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            owner = field.get(owner);
        }
        return owner;
    }

    private static void print(ObjectName bean) throws Exception {
        var server = ManagementFactory.getPlatformMBeanServer();
        var labels = new TreeMap<>(bean.getKeyPropertyList());
        String prefix = bean.getDomain() + "_" + labels.remove("type") + "_";
        String name = labels.remove("name");
        try {
            for (MBeanAttributeInfo info : server.getMBeanInfo(bean).getAttributes()) {
                String suffix = suffix(name, info.getName());
                if (suffix == null)
                    continue;
                String metric = (prefix + suffix).toLowerCase(Locale.ROOT).replaceAll("[.-]", "_");
                for (Attribute attribute : server.getAttributes(bean, new String[] {info.getName()}).asList()) {
                    if (attribute.getValue() instanceof Number value)
                        System.out.println(metric + labels + "\t" + value);
                    else if (suffix.equals("current-state"))
                        System.out.println(metric + "{current_state=" + attribute.getValue() + "}\t1");
                }
            }
        } catch (javax.management.InstanceNotFoundException e) {
            System.err.println(bean + " was unregistered during the scrape");
        }
    }

    private static String suffix(String name, String attribute) {
        if (name == null)
            return attribute;
        if (attribute.equals("Count"))
            return name.endsWith("PerSec") ? name.replace("PerSec", "_total") : name + "_count";
        return attribute.equals("Value") ? name : null;
    }
}
