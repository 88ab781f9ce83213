using System.Text.RegularExpressions;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Writes a change event of every field type to a column of every type, follows the sink's remedies, and checks the stored value.</summary>
/// <param name="execute">Runs SQL.</param>
/// <param name="read">Returns the text of some columns of the table t for the row 2.</param>
/// <param name="put">Writes a row to t, and returns the reason if it is rejected.</param>
/// <param name="toText">The statement that makes v0 a text column.</param>
internal sealed partial class TypePairs(Func<string, Task> execute, Func<string[], Task<string[]>> read, Func<Struct, Task<string?>> put, string toText)
{
    private const string Uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

    private static readonly DateTime Instant = new(2024, 5, 4, 10, 0, 0, DateTimeKind.Utc);

    // The last text lists the notations of the value. Only durations, nanoseconds and times in JSON may be counts, as in the columns that the sink creates.
    private static readonly (Schema Schema, object Value, string Texts)[] Fields =
    [
        (Schema.Boolean, true, "true|1"),
        (Schema.Int32, 19724, "19724"),
        (Schema.Int64, 1714816801L, "1714816801"),
        (Schema.Float64, 1.5, "1.5"),
        (LogicalTypes.DecimalBuilder(2).Build(), BigDecimal.Parse("1.55"), "1.55"),
        (Schema.String, "some text", "sometext"),
        (Schema.String, "1234", "1234"),
        (Named(SchemaType.String, "data.Json"), "[1,2]", "[1,2]"),
        (Named(SchemaType.String, "data.Json"), "{}", "{}"),
        (Named(SchemaType.String, "data.Uuid"), Uuid, Uuid),
        (Named(SchemaType.Int32, "time.Date"), 19724, "2024-01-02"),
        (Named(SchemaType.Int32, "time.Time"), 39_600_000, "11:00:00"),
        (Named(SchemaType.Int64, "time.MicroTime"), 39_600_000_000, "11:00:00"),
        (Named(SchemaType.Int64, "time.Timestamp"), 1714816800_000, "2024-05-0410:00:00"),
        (Named(SchemaType.Int64, "time.MicroTimestamp"), 1714816800_000_000, "2024-05-0410:00:00"),
        (Named(SchemaType.Int64, "time.NanoTimestamp"), 1714816801_000_000_000, "2024-05-0410:00:01|1714816801000000000"),
        (Named(SchemaType.Int64, "time.MicroDuration"), 7_200_000_001, "02:00:00.000001|7200000001"),
        (Named(SchemaType.String, "time.ZonedTimestamp"), "2024-05-04T10:00:00Z", "2024-05-0410:00:00"),
        (Named(SchemaType.String, "time.ZonedTime"), "11:00:00Z", "11:00:00"),
        (LogicalTypes.DateSchema, Instant.Date, "2024-05-04"),
        (LogicalTypes.TimeSchema, DateTime.UnixEpoch.AddHours(11), "11:00:00"),
        (LogicalTypes.TimestampSchema, Instant, "2024-05-0410:00:00"),
        (Schema.Bytes, "abc"u8.ToArray(), @"abc|\x616263"),
        (SchemaBuilder.Array(Schema.Int32).Build(), new List<object?> { 1, 2 }, "{1,2}|[1,2]"),
        (SchemaBuilder.Array(Named(SchemaType.Int32, "time.Date")).Build(), new List<object?> { 19724 }, "{2024-01-02}|[19724]"),
        (SchemaBuilder.Map(Schema.String, Schema.Int32).Build(), new Dictionary<object, object?> { ["k"] = 1 }, """{"k":1}"""),
    ];

    /// <param name="columns">Each column's type and stored value.</param>
    /// <param name="mayReject">Whether only the database can tell which values the column accepts.</param>
    public async Task CheckAsync((string Type, string Value)[] columns, bool mayReject = false)
    {
        string[] names = [.. columns.Select((_, index) => $"v{index}")];
        List<string> faults = [];
        foreach (var (schema, value, texts) in Fields.Where((_, index) => LongScenario.IsIncluded || index % 4 == 2))
        {
            await execute(
                $"drop table if exists t; "
                    + $"create table t (id int, {string.Join(", ", names.Zip(columns, (name, column) => $"{name} {column.Type} not null"))}); "
                    + $"insert into t values (1, {string.Join(", ", columns.Select(column => column.Value))})"
            );
            var builder = SchemaBuilder.Struct().Named("shop.public.t.Value").Field("id", Schema.Int32);
            var row = new Struct(names.Aggregate(builder, (partial, name) => partial.Field(name, schema)).Build()).Put("id", 2);
            foreach (var name in names)
                row.Put(name, value);
            var field = $"{schema.Name ?? schema.Type.ToString()} {texts}";
            if (await WriteAsync(row, mayReject) is { } failure)
            {
                faults.Add($"{field}: {failure}");
                continue;
            }
            foreach (var (column, text) in columns.Zip(await read(names)))
                if (!texts.Split('|').Contains(Padding().Replace(text, "")))
                    faults.Add($"{field} in {column.Type}: {text}");
        }
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private static Schema Named(SchemaType type, string name) => SchemaBuilder.OfType(type).Named("io.debezium." + name).Build();

    [GeneratedRegex(@"(Z|\+00)$| 00:00:00(\.0+)?(?=(\+00)?$)|\.0+$|(?<=\.[0-9]*[1-9])0+$|[ T]")]
    private static partial Regex Padding();

    // Returns the error that no remedy has resolved.
    private async Task<string?> WriteAsync(Struct row, bool mayReject)
    {
        HashSet<string> errors = [];
        while (true)
        {
            string? error;
            var isRetriable = false;
            try
            {
                error = await put(row);
            }
            catch (RetriableException wait)
            {
                (error, isRetriable) = (wait.Message, true);
            }
            if (error is null)
                return null;
            if (!errors.Add(error))
                return $"{error} (repeated after: {string.Join(" | ", errors)})";
            if (error.Split(["copy the table again: ", " manually: "], StringSplitOptions.None) is [_, var statements])
                await execute(statements);
            else if (mayReject && error.Contains("the type of the column v0", StringComparison.Ordinal))
                await execute(toText);
            // The first write can use the cached types of the previous table. As in a worker, a retry reads them again.
            else if (!isRetriable)
                return error;
        }
    }
}
