using Barnabas.Client.Admin;
using Barnabas.Protocol;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Changes dynamic broker settings, for one broker or for the whole cluster.</summary>
internal sealed class BrokerConfigChanger(OperationsTrial trial) : PeriodicAdmin(trial, "broker-cfg")
{
    protected override async Task SendAsync(AdminClient admin)
    {
        var setting = Random.Pick(ClusterSettings.Dynamic);
        var broker = Random.OneIn(2) ? "" : $"{Random.Pick(Trial.Cluster.Nodes).Id}";
        try
        {
            await SetConfigAsync(admin, new ConfigResource(ConfigResourceType.Broker, broker), setting.Name, Random.Pick(setting.Values));
        }
        catch (KafkaException e) when (setting.Name == "num.replica.fetchers" && e.ErrorCode is ErrorCode.InvalidRequest or ErrorCode.InvalidConfig)
        {
            // A thread count can at most be doubled or halved by one change.
            Log($"The change was rejected: {e.Message}");
        }
    }
}
