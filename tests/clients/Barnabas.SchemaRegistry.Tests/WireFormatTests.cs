using System.Text;
using Barnabas.Client.Serialization;
using Barnabas.SchemaRegistry.Tests.Support;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class WireFormatTests
{
    [Theory]
    [InlineData("", "it is empty.")]
    [InlineData("\0\0", "it has 2 bytes, but the header requires 5.")]
    [InlineData("""{"sensor":"hall"}""", "the first byte is 0x7B, not 0: this looks like plain JSON, which Deserializers.Json reads.")]
    [InlineData("hall", "the first byte is 0x68, not 0: this looks like text.")]
    [InlineData("\u0001hall", "the first byte is 0x01, not 0.")]
    public void Data_without_a_header_is_rejected_with_a_format_hint(string data, string found)
    {
        var deserializer = SchemaDeserializers.Json(ReadingJson.Default.Reading);
        var refused = Assert.Throws<SerializationException>(() => Bytes.Read(deserializer, Encoding.UTF8.GetBytes(data)));
        Assert.Equal($"The value of a record in topic orders has no schema id header: {found}", refused.Message);
    }

    [Fact]
    public async Task Schema_of_another_type_is_rejected()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        var json = Bytes.Of(SchemaSerializers.Json(client, ReadingJson.Default.Reading), new());
        var refused = Assert.Throws<SerializationException>(() => Bytes.Read(SchemaDeserializers.Avro<Reading>(client), json));
        Assert.Equal("Schema 1 is Json, but this deserializer reads Avro.", refused.Message);
    }
}
