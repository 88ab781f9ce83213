using System.Globalization;
using Barnabas.Client.Admin;
using Barnabas.Web;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Routes;

/// <summary>The routes for a broker's log directories and configuration.</summary>
internal static class BrokerRoutes
{
    private const int MaxReplicas = 10;

    public static async Task<HttpAnswer?> DescribeAsync(RouteContext context)
    {
        var sample = (await context.GetViewAsync()).Sample;
        if (Find(sample, context["broker"]) is not { } node)
            return null;
        var directories = sample
            .Disks.GetValueOrDefault(node.Id)
            ?.OrderBy(one => one.Key, StringComparer.Ordinal)
            .Select(one => ToRow(sample, one.Key, one.Value));
        return ApiResults.Json(new BrokerDetail(node, directories?.ToList()), ConsoleJson.Default.BrokerDetail);
    }

    public static async Task<HttpAnswer?> ConfigsAsync(RouteContext context)
    {
        var sample = (await context.GetViewAsync()).Sample;
        if (Find(sample, context["broker"]) is not { } node)
            return null;
        if (!sample.IsLive(node.Id))
            return ApiResults.Failed(502, Wording.Sentence(new(ProblemKind.NodeSilent, null, null, node.Id), context.IsKorean));
        var resource = new ConfigResource(ConfigResourceType.Broker, context["broker"]);
        var configs = await context.Clients.Admin.DescribeConfigsAsync([resource], includeDocumentation: true, cancellationToken: context.Stop);
        var rows = configs[resource].Value.Select(ToRow).OrderBy(row => row.Source).ThenBy(row => row.Name, StringComparer.Ordinal);
        return ApiResults.Json([.. rows], ConsoleJson.Default.BrokerConfigs);
    }

    private static NodeNow? Find(ClusterSample sample, string id) =>
        ClusterNodes.List(sample).FirstOrDefault(node => node.Role.HasFlag(NodeRole.Broker) && node.Id.ToString(CultureInfo.InvariantCulture) == id);

    private static LogDirectoryRow ToRow(ClusterSample sample, string path, LogDirectory directory)
    {
        var replicas = directory.Replicas.Select(one => new ReplicaRow(one.Key.Topic, one.Key.Partition, one.Value.SizeInBytes)).ToList();
        var largest = replicas.Where(replica => sample.Topics.ContainsKey(replica.Topic)).OrderByDescending(replica => replica.Bytes).Take(MaxReplicas);
        return new(
            path,
            directory.Error?.Message,
            directory.IsCordoned,
            replicas.Count,
            replicas.Sum(replica => replica.Bytes),
            directory.UsableBytes,
            directory.TotalBytes,
            [.. largest]
        );
    }

    private static BrokerConfigRow ToRow(ConfigEntry entry)
    {
        var source = entry.Source switch
        {
            ConfigEntrySource.DynamicBrokerConfig => BrokerConfigSource.Broker,
            ConfigEntrySource.DynamicDefaultBrokerConfig => BrokerConfigSource.Cluster,
            ConfigEntrySource.DefaultConfig => BrokerConfigSource.Default,
            _ => BrokerConfigSource.Static,
        };
        return new(entry.Name, entry.IsSensitive ? null : entry.Value, source, entry.IsSensitive, entry.Documentation);
    }
}
