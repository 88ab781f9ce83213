using System.Text.Json.Serialization;
using Avro;
using Avro.Specific;

namespace Barnabas.SchemaRegistry.Tests.Support;

/// <summary>A sensor reading in the style of an avrogen-generated class.</summary>
public sealed class Reading : ISpecificRecord
{
    public const string Text = """
        {"type":"record","name":"Reading","namespace":"Barnabas.SchemaRegistry.Tests.Support","fields":[
          {"name":"sensor","type":"string"},{"name":"value","type":"double"},{"name":"unit","type":["null","string"],"default":null}]}
        """;

    public static readonly Schema _SCHEMA = Schema.Parse(Text);

    [JsonIgnore]
    public Schema Schema => _SCHEMA;

    public string Sensor { get; set; } = "";

    public double Value { get; set; }

    public string? Unit { get; set; }

    public object? Get(int fieldPos) =>
        fieldPos switch
        {
            0 => Sensor,
            1 => Value,
            2 => Unit,
            _ => throw new AvroRuntimeException($"Bad index {fieldPos} in Get()"),
        };

    public void Put(int fieldPos, object? fieldValue)
    {
        switch (fieldPos)
        {
            case 0:
                Sensor = (string)fieldValue!;
                break;
            case 1:
                Value = (double)fieldValue!;
                break;
            case 2:
                Unit = (string?)fieldValue;
                break;
            default:
                throw new AvroRuntimeException($"Bad index {fieldPos} in Put()");
        }
    }
}

[JsonSerializable(typeof(Reading))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class ReadingJson : JsonSerializerContext;
