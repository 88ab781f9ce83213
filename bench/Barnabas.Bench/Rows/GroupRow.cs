using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>
/// Measures the rebalance time of a classic group when all members join at once and when one leaves. The members are in-process Barnabas.Client consumers for
/// both brokers. group.initial.rebalance.delay.ms is 0 and heartbeat.interval.ms is 20, because their 3 s defaults would dominate the result.
/// </summary>
internal sealed class GroupRow(int members) : IRow
{
    public string Name => $"group/{members}-members";

    public IReadOnlyList<Figure> Figures { get; } = [new("all joined", "s", Goal.Max(0.5)), new("one left", "s", Goal.Max(0.5))];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        await using var broker = await context.StartBrokerAsync(["group.initial.rebalance.delay.ms=0", .. SteadyRun.BrokerSettings]);
        await SteadyRun.MeasureAsync(context, broker, pass => RunPassAsync(pass, broker));
    }

    private async Task<double> RunPassAsync(RowContext context, BrokerProcess broker)
    {
        var partitions = members * 2;
        var topic = await Topics.CreateAsync(broker, partitions, context.Cancellation);
        var consumers = new List<GroupMember>();
        for (var i = 0; i < members; i++)
            consumers.Add(new GroupMember(broker, topic, ("heartbeat.interval.ms", "20")));
        var cpu = broker.CpuSeconds;
        try
        {
            var begin = Stopwatch.GetTimestamp();
            foreach (var member in consumers)
                member.Start(topic, context.Cancellation);
            await GroupMember.SettleAsync(consumers, partitions, context.Cancellation);
            var joined = Stopwatch.GetElapsedTime(begin).TotalSeconds;
            begin = Stopwatch.GetTimestamp();
            var leaver = consumers[^1];
            consumers.RemoveAt(consumers.Count - 1);
            await leaver.DisposeAsync();
            await GroupMember.SettleAsync(consumers, partitions, context.Cancellation);
            context.Report("all joined", joined);
            context.Report("one left", Stopwatch.GetElapsedTime(begin).TotalSeconds);
        }
        finally
        {
            foreach (var member in consumers)
                await member.DisposeAsync();
        }
        cpu = broker.CpuSeconds - cpu;
        await Topics.DeleteAsync(broker, topic, context.Cancellation);
        return cpu / members;
    }
}
