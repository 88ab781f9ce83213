using Barnabas.Server.Container;

namespace Barnabas.Cli.Tests.Server;

public sealed class ContainerKeysTests
{
    [Fact]
    public void Apply_maps_Kafka_variables_to_keys_and_skips_launcher_variables()
    {
        var properties = new Dictionary<string, string> { ["num.partitions"] = "1" };
        ContainerKeys.Apply(
            properties,
            new Dictionary<string, string>
            {
                ["KAFKA_NUM_PARTITIONS"] = "3",
                ["KAFKA_LISTENER_NAME_OUT__SIDE_SSL_KEY___STORE"] = "x",
                ["KAFKA_HEAP_OPTS"] = "-Xmx1G",
                ["CLUSTER_ID"] = "MkU3OEVBNTcwNTJENDM2Qk",
                ["PATH"] = "/bin",
            }
        );
        Assert.Equal(
            new Dictionary<string, string>
            {
                ["num.partitions"] = "3",
                ["listener.name.out_side.ssl.key-store"] = "x",
                ["barnabas.cluster.id"] = "MkU3OEVBNTcwNTJENDM2Qk",
            },
            properties
        );
    }
}
