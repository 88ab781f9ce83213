using System.Net;
using Barnabas.Trogdor.Specs;

namespace Barnabas.Trogdor.Workloads;

/// <summary>Maps Kafka's spec classes to workloads.</summary>
internal static class WorkloadCatalog
{
    private const string Package = "org.apache.kafka.trogdor.";

    private static readonly Dictionary<string, Func<FieldReader, Workload>> Supported = new(StringComparer.Ordinal)
    {
        [Package + "workload.ProduceBenchSpec"] = spec => new ProduceBench(spec),
        [Package + "workload.ConsumeBenchSpec"] = spec => new ConsumeBench(spec),
        [Package + "workload.ShareConsumeBenchSpec"] = spec => new ShareConsumeBench(spec),
        [Package + "workload.RoundTripWorkloadSpec"] = spec => new RoundTrip(spec, usesShareGroup: false),
        [Package + "workload.ShareRoundTripWorkloadSpec"] = spec => new RoundTrip(spec, usesShareGroup: true),
        [Package + "workload.ConnectionStressSpec"] = spec => new ConnectionStress(spec),
        [Package + "workload.SustainedConnectionSpec"] = spec => new SustainedConnections(spec),
        [Package + "workload.ExternalCommandSpec"] = spec => new ExternalCommand(spec),
        [Package + "fault.ProcessStopFaultSpec"] = spec => new ProcessStopFault(spec),
        [Package + "task.NoOpTaskSpec"] = _ => new NoOp(),
    };

    private static readonly string[] Unsupported =
    [
        Package + "workload.ConfigurableProducerSpec",
        Package + "fault.NetworkPartitionFaultSpec",
        Package + "fault.DegradedNetworkFaultSpec",
        Package + "fault.FilesUnreadableFaultSpec",
    ];

    /// <exception cref="TrogdorException">The spec is invalid or unsupported.</exception>
    public static Workload Create(TaskSpec spec)
    {
        if (!Supported.TryGetValue(spec.ClassName, out var create))
        {
            var message =
                $"Barnabas does not support {spec.ClassName}. Supported classes: {string.Join(", ", Supported.Keys.Select(name => name[Package.Length..]))}, "
                + $"each prefixed with {Package}";
            throw Unsupported.Contains(spec.ClassName)
                ? new UnsupportedSpecException(HttpStatusCode.NotImplemented, message)
                : new TrogdorException(HttpStatusCode.NotImplemented, message);
        }

        var fields = new FieldReader(spec.ToJson(), spec.ClassName[(spec.ClassName.LastIndexOf('.') + 1)..]);
        foreach (var common in (string[])["class", "startMs", "durationMs"])
            _ = fields.Node(common);
        var workload = create(fields);
        fields.RejectUnknownFields();
        return workload;
    }

    private sealed class NoOp : Workload
    {
        public override async Task RunAsync(WorkerContext context, CancellationToken stop)
        {
            Report("active");
            await Task.Delay(Timeout.InfiniteTimeSpan, context.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Report("done");
        }
    }
}
