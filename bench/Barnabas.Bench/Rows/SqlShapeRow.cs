using System.Globalization;
using System.Text.Json.Nodes;
using Avro;
using Avro.Generic;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry;

namespace Barnabas.Bench.Rows;

/// <summary>Runs <c>barnabas query</c> on a large input. The baseline is the same query on a tenth of the records.</summary>
/// <param name="shape">The end of the row's name.</param>
/// <param name="records">The size of the large input.</param>
/// <param name="sql">A query on the topic <c>$t</c> whose <c>total</c> is the sum of the records' numbers, which count from 0.</param>
/// <param name="json">Returns the record with a number, or is null for Avro records.</param>
internal sealed class SqlShapeRow(string shape, int records, string sql, Func<int, string>? json) : IRow
{
    private const string Cpu = "CPU, large : small input";
    private const string Memory = "peak memory, large : small input";
    private const int Partitions = 4;

    private static readonly RecordSchema Sale = (RecordSchema)
        Schema.Parse(
            """
            {"type":"record","name":"Sale","fields":[{"name":"n","type":"long"},{"name":"shop","type":"string"},{"name":"note","type":["null","string"]}]}
            """
        );

    public static IEnumerable<SqlShapeRow> All =>
        [
            new("join", 500_000, "SELECT sum(b.n) AS total FROM $t a JOIN $t b ON b.id = a.parent", n =>
                $$"""{"n":{{n}},"id":"{{IdOf(n)}}","parent":"{{IdOf(n ^ 1)}}"}"""
            ),
            new("groups", 1_000_000, "SELECT sum(part) AS total FROM (SELECT sum(n) AS part FROM $t GROUP BY user)", n =>
                $$"""{"n":{{n}},"user":"{{IdOf(n / 2)}}"}"""
            ),
            new("avro", 1_000_000, "SELECT sum(part) AS total FROM (SELECT sum(n) AS part FROM $t GROUP BY shop)", null),
            new("wide", 50_000, "SELECT sum(n) AS total, max(field7), avg(field250) FROM $t", n =>
                $"{{{string.Concat(Enumerable.Range(0, 300).Select(index => $"\"field{index}\":{(n + index) % 1000},"))}\"n\":{n}}}"
            ),
            new(
                "nested",
                300_000,
                "SELECT sum(line.value ->> 'n') AS total FROM $t, json_each(cart, '$.lines') AS line WHERE buyer ->> '$.address.city' LIKE 'city%'",
                n => $$$"""{"buyer":{"id":"{{{IdOf(n)}}}","address":{"city":"city {{{n % 90}}}"}},"cart":{"lines":[{"n":{{{n - 1}}}},{"n":1},{"n":0}]}}"""
            ),
        ];

    public string Name => "sql/shapes/" + shape;

    public IReadOnlyList<Figure> Figures { get; } = [new(Cpu, "s/million records", Goal.Max(1.3)), new(Memory, "MB", Goal.Max(2))];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var (broker, work, cancellation) = (context.Broker, context.Options.WorkFolder, context.Cancellation);
        using var scratch = new ScratchDirectory(work, "sql");
        await using var registry = json is null ? await RegistryProcess.StartAsync(context.BarnabasTools, broker.Bootstrap, work, cancellation) : null;
        string[] timed = ["-f", "%M", "-o", scratch.PathOf("kilobytes"), Path.Combine(context.BarnabasTools.Home, "bin", "barnabas")];
        string[] options = ["--bootstrap-server", broker.Bootstrap, "--json", .. registry is null ? [] : (string[])["--schema-registry-url", registry.Url]];
        var large = context.Options.Scale(records, atLeast: records / 5);
        foreach (var (side, count) in ((Side, int)[])[(Side.Kafka, large / 10), (Side.Barnabas, large)])
        {
            var topic = await Topics.CreateAsync(broker, Partitions, cancellation);
            if (json is null)
                await ProduceAvroAsync(broker, registry!.Url, topic, count, cancellation);
            else
                await SensorReadings.ProduceAsync(broker, topic, Partitions, Enumerable.Range(0, count).Select(json), cancellation);
            var statement = sql.Replace("$t", $"\"{topic}\"", StringComparison.Ordinal);
            var query = await Command.RunAsync(DataTools.Time, [.. timed, "query", .. options, statement], cancellation);
            if ((double?)JsonNode.Parse(query.Output)!["total"] != count * (count - 1L) / 2)
                throw new BenchException($"the query on {count} records returned {query.Output.Trim()}");
            context.Report(side, Cpu, query.CpuSeconds / (count / 1e6));
            var kilobytes = await File.ReadAllTextAsync(scratch.PathOf("kilobytes"), cancellation);
            context.Report(side, Memory, double.Parse(kilobytes, CultureInfo.InvariantCulture) / 1024);
            await Topics.DeleteAsync(broker, topic, cancellation);
        }
    }

    // A multiplicative hash is unique for each number, and puts the IDs out of order.
    private static string IdOf(int n) => $"id-{unchecked((uint)n * 2654435761):x8}";

    private static async Task ProduceAvroAsync(IBrokers broker, string url, string topic, int count, CancellationToken cancellation)
    {
        using var registry = new SchemaRegistryClient(new() { Url = url });
        var options = new ProducerOptions { BootstrapServers = broker.Bootstrap.Split(',') };
        await using var producer = new Producer<byte[]?, GenericRecord>(options, Serializers.ByteArray, SchemaSerializers.Avro<GenericRecord>(registry));
        for (var n = 0; n < count; n++)
        {
            var sale = new GenericRecord(Sale);
            sale.Add("n", (long)n);
            sale.Add("shop", $"shop {n % 500}");
            sale.Add("note", n % 3 == 0 ? null : IdOf(n));
            await producer.EnqueueAsync(new ProducerRecord<byte[]?, GenericRecord>(topic, null, sale), cancellation);
        }
        await producer.FlushAsync(cancellation);
    }
}
