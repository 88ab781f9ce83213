using System.Globalization;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client.Producer;

namespace Barnabas.Bench.Rows;

/// <summary>
/// Compares an operator that reads ranges of its state with its Kafka Streams equivalent. Event time advances by a millisecond per record, and the windows
/// grow with the number of keys, so two rows of an operator show how its cost depends on the size of its state.
/// </summary>
internal sealed class StreamsOperatorRow(string kind, int keys) : IRow
{
    private const int Partitions = 6;
    private const int Records = 900_000;
    private const string Text = "a value with some seventy letters, as sensors and shops have them at last";

    public string Name => $"streams/{kind}/{keys}-keys";

    public IReadOnlyList<Figure> Figures { get; } = [new("records", "records/s", Goal.Min(1.5)), new("CPU", "us/record", Goal.Max(0.5))];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var records = context.Options.Scale(kind == "suppress" ? 2 * Records : Records);
        var (topic, output, other) = (await CreateAsync(), await CreateAsync(), await CreateAsync());
        await FillAsync(context.Broker.Bootstrap, topic, other, records, context.Cancellation);
        foreach (var side in context.Round % 2 == 0 ? (Side[])[Side.Barnabas, Side.Kafka] : [Side.Kafka, Side.Barnabas])
        {
            var figures = await StreamsRow.RunAsync(
                context,
                side,
                kind,
                "at_least_once",
                context.Broker.Bootstrap,
                topic,
                output,
                other,
                $"{records}",
                $"{keys}"
            );
            context.Report(side, "records", figures[0]);
            context.Report(side, "CPU", figures[1]);
        }
        foreach (var one in (string[])[topic, output, other])
            await Topics.DeleteAsync(context.Broker, one, context.Cancellation);

        Task<string> CreateAsync() => Topics.CreateAsync(context.Broker, Partitions, context.Cancellation);
    }

    // Like real IDs, consecutive keys are not neighbors in a store.
    private static string KeyOf(int number) => unchecked((uint)number * 2_654_435_761).ToString("x8", CultureInfo.InvariantCulture);

    private async Task FillAsync(string servers, string topic, string other, int records, CancellationToken cancellation)
    {
        await using var producer = new Producer<string, string>(new ProducerOptions { BootstrapServers = [servers], BatchSizeBytes = 1_000_000 });
        var start = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
        if (kind == "foreign-key-join")
        {
            for (var key = 0; key < keys; key++)
                await SendAsync(other, KeyOf(key), "old", 0);
            for (var key = 0; key < keys; key++)
                await SendAsync(other, KeyOf(key), "new", (long)key * records / keys);
            for (var record = 0; record < records; record++)
                await SendAsync(topic, record.ToString(CultureInfo.InvariantCulture), KeyOf(record % keys) + Text, record);
        }
        else
        {
            for (var record = 0; record < records; record++)
            {
                await SendAsync(topic, KeyOf(record % keys), Text, record);
                if (kind == "stream-join")
                    await SendAsync(other, KeyOf(record % keys), Text, record + keys / 10);
            }
        }
        await producer.FlushAsync(cancellation);

        async ValueTask SendAsync(string to, string key, string value, long time) =>
            await producer.EnqueueAsync(new(to, key, value) { Timestamp = start + time }, cancellation);
    }
}
