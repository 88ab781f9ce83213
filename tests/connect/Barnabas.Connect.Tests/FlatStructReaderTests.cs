using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tests;

/// <summary>A converter's first record takes the general path, and later records with the same schema take the fast one. Both must agree.</summary>
public sealed class FlatStructReaderTests
{
    private static readonly string[] Values =
    [
        "0",
        "-0",
        "-0.0",
        "1",
        "-1",
        "127",
        "128",
        "40000",
        "86400001",
        "3000000000",
        "9223372036854775807",
        "9223372036854775808",
        "1.5",
        "1e2",
        "1e39",
        "1e999",
        "01",
        "true",
        "false",
        "null",
        "\"\"",
        "\"NaN\"",
        "\"1\"",
        "\"a\\n\\u00e9한\"",
        "\"\\ud800\"",
        "[]",
        "{}",
        "",
    ];

    private static readonly string[] Layouts =
    [
        """{"a":#,"b":2}""",
        """ { "\u0061" : # , "b" : 2 } """,
        """{"b":2,"a":#}""",
        """{"a":#}""",
        """{"a":#,"b":2,"c":3}""",
        """{"a":1,"b":2,"a":#}""",
        """{"a":#,"b":2},"c":3""",
        """{"a":#,"b":2,}""",
        """{"a":#,"b":2""",
        "#",
    ];

    [Theory]
    [InlineData("int8", null)]
    [InlineData("int16", null)]
    [InlineData("int32", null)]
    [InlineData("int64", null)]
    [InlineData("float", null)]
    [InlineData("double", null)]
    [InlineData("boolean", null)]
    [InlineData("string", null)]
    [InlineData("bytes", null)]
    [InlineData("int32", LogicalTypes.Date)]
    [InlineData("int32", LogicalTypes.Time)]
    [InlineData("int64", LogicalTypes.Timestamp)]
    [InlineData("int32", LogicalTypes.Timestamp)]
    [InlineData("int64", "io.debezium.time.MicroTimestamp")]
    public void Reading_with_a_cached_schema_gives_the_same_value_or_error_as_reading_without_the_cache(string type, string? name)
    {
        var valid = type switch
        {
            "boolean" => "true",
            "string" or "bytes" => "\"\"",
            _ => "7",
        };
        foreach (var options in (string[])["\"optional\":false", "\"optional\":true", $"\"optional\":true,\"default\":{valid}"])
        {
            var field = $$"""{"field":"a","type":"{{type}}",{{options}}{{(name is null ? "" : $",\"name\":\"{name}\"")}}}""";
            var prefix = $$"""{"schema":{"type":"struct","fields":[{{field}},{"field":"b","type":"int32","optional":true}]},"payload":""";
            foreach (var payload in Layouts.SelectMany(layout => Values.Select(value => layout.Replace("#", value, StringComparison.Ordinal))))
            {
                var warm = CreateConverter();
                Read(warm, $$$"""{{{prefix}}}{"a":{{{valid}}},"b":2}}""");
                Assert.Equal((payload, Read(CreateConverter(), prefix + payload + "}")), (payload, Read(warm, prefix + payload + "}")));
            }
        }
    }

    [Fact]
    public void Row_in_schema_order_takes_the_fast_path()
    {
        var schema = SchemaBuilder.OfType(SchemaType.Struct).Field("id", Schema.Int64).Field("note", Schema.OptionalString).Build();

        Assert.Equal(new Struct(schema).Put("id", 5L), FlatStructReader.For(schema)!.TryRead("""{"id":5,"note":null}"""u8));
    }

    private static JsonConverter CreateConverter()
    {
        var converter = new JsonConverter();
        converter.Configure(new Dictionary<string, string>());
        return converter;
    }

    // The text includes the types and the sign of a zero, which equality would not compare.
    private static string Read(JsonConverter converter, string record)
    {
        try
        {
            return converter.ToConnectData("t", ConnectHeaders.Empty, Encoding.UTF8.GetBytes(record)).Value is Struct row
                ? $"{row} {string.Join(' ', row.Schema.Fields.Select(field => row.GetWithoutDefault(field)?.GetType().Name))}"
                : "null";
        }
        catch (DataException error)
        {
            return error.Message;
        }
    }
}
