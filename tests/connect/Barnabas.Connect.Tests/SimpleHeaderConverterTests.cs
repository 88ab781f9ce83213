using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Tests;

public sealed class SimpleHeaderConverterTests
{
    [Fact]
    public void Bytes_are_Base64_and_are_quoted_only_if_nested()
    {
        byte[] bytes = [0, 255];
        var row = new Struct(SchemaBuilder.Struct().Field("id", Schema.Bytes).Build()).Put("id", bytes);

        Assert.Equal("AP8=", Write(Schema.Bytes, bytes));
        Assert.Equal("""["AP8="]""", Write(SchemaBuilder.Array(Schema.Bytes).Build(), new List<object?> { bytes }));
        Assert.Equal("""{"k":"AP8="}""", Write(SchemaBuilder.Map(Schema.String, Schema.Bytes).Build(), new Dictionary<object, object?> { ["k"] = bytes }));
        Assert.Equal("""{"id":"AP8="}""", Write(row.Schema, row));

        static string Write(Schema schema, object value) => Encoding.UTF8.GetString(new SimpleHeaderConverter().FromConnectHeader("t", "h", schema, value)!);
    }
}
