using Barnabas.Bench.Load;
using Barnabas.Bench.Results;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>The context of one run of a row.</summary>
internal sealed record RowContext(
    BenchOptions Options,
    ResultSet Results,
    SystemUnderTest System,
    int Round,
    IBrokers? SharedBroker,
    CancellationToken Cancellation
)
{
    public IRow? Row { get; init; }

    /// <summary>The warm broker that rows share, or the warm cluster.</summary>
    public IBrokers Broker => SharedBroker ?? throw new BenchException("a row with a dedicated broker cannot use the shared broker");

    public Kbench Kbench => new(Options, Broker.Bootstrap);

    /// <summary>Apache Kafka's distribution, whose tools generate the load for both brokers.</summary>
    public SystemUnderTest KafkaTools => new(Side.Kafka, "Apache Kafka", Path.Combine(Options.Peers, "kafka"));

    public SystemUnderTest BarnabasTools => new(Side.Barnabas, "Barnabas", Options.BarnabasHome);

    /// <summary>Starts a dedicated broker in a new directory. The row must dispose it.</summary>
    public Task<BrokerProcess> StartBrokerAsync(params string[] properties) => BrokerProcess.StartAsync(System, Options.WorkFolder, properties, Cancellation);

    /// <summary>Formats a dedicated broker without starting it.</summary>
    public Task<BrokerProcess> PrepareBrokerAsync(params string[] properties) =>
        BrokerProcess.PrepareAsync(System, Options.WorkFolder, properties, Cancellation);

    /// <summary>Starts a dedicated cluster in new directories. The row must dispose it.</summary>
    public Task<BrokerCluster> StartClusterAsync(params string[] properties) => BrokerCluster.StartAsync(System, Options.WorkFolder, properties, Cancellation);

    /// <summary>Reports a figure of the system under test.</summary>
    public void Report(string figure, double value) => Report(System.Side, figure, value);

    /// <summary>Reports a figure of one side. Reports during a warm-up are discarded.</summary>
    public void Report(Side side, string figure, double value)
    {
        if (!Options.IsWarmUp)
            Results.Add(Row!, figure, side, Round, value);
    }
}
