using Avro;
using Avro.Specific;
using Barnabas.SchemaRegistry.Tests.Support;

namespace Barnabas.SchemaRegistry.Tests;

public sealed class AvroNamespaceTests
{
    private const string Text = """
        {"type":"record","name":"Shipment","namespace":"com.example.shop","fields":[
          {"name":"state","type":{"type":"enum","name":"ShipmentState","symbols":["Packed","Sent"]}},
          {"name":"seal","type":{"type":"fixed","name":"Seal","size":2}},
          {"name":"parcels","type":{"type":"array","items":{"type":"record","name":"Parcel","namespace":"com.example.other","fields":[
            {"name":"grams","type":"int"}]}}},
          {"name":"history","type":{"type":"map","values":{"type":"array","items":["null","ShipmentState"]}}},
          {"name":"payload","type":["null","string",{"type":"record","name":"Letter","fields":[]}]},
          {"name":"previous","type":["null","Shipment"]}]}
        """;

    private static readonly RecordSchema ShipmentSchema = (RecordSchema)Schema.Parse(Text);

    private enum ShipmentState
    {
        Packed,
        Sent,
    }

    [Fact]
    public async Task Records_enums_and_fixed_with_mapped_namespaces_round_trip()
    {
        await using var registry = await TestRegistry.StartAsync();
        using var client = registry.Client();
        var shipment = new Shipment
        {
            State = ShipmentState.Sent,
            Seal = new() { Value = [1, 2] },
            Parcels = [new() { Grams = 5 }],
            History = new Dictionary<string, IList<ShipmentState?>> { ["a"] = [null, ShipmentState.Sent] },
            Payload = new Letter(),
            Previous = new(),
        };
        var serializer = SchemaSerializers.Avro<Shipment>(client);
        var bytes = Bytes.Of(serializer, shipment);
        var read = Bytes.Read(SchemaDeserializers.Avro<Shipment>(client), bytes)!;
        Assert.Equal((ShipmentState.Sent, 2, 5, ShipmentState.Sent), (read.State, (int)read.Seal.Value[1], read.Parcels[0].Grams, read.History["a"][1]!.Value));
        Assert.IsType<Letter>(read.Payload);
        Assert.Equal(bytes, Bytes.Of(serializer, read));
    }

    private sealed class Seal() : SpecificFixed(2)
    {
        public override Schema Schema => ShipmentSchema["seal"].Schema;
    }

    private sealed class Letter : ISpecificRecord
    {
        public Schema Schema => ((UnionSchema)ShipmentSchema["payload"].Schema)[2];

        public object Get(int fieldPos) => throw new AvroRuntimeException("no fields");

        public void Put(int fieldPos, object fieldValue) => throw new AvroRuntimeException("no fields");
    }

    private sealed class Parcel : ISpecificRecord
    {
        public int Grams { get; set; }

        public Schema Schema => ((ArraySchema)ShipmentSchema["parcels"].Schema).ItemSchema;

        public object Get(int fieldPos) => Grams;

        public void Put(int fieldPos, object fieldValue) => Grams = (int)fieldValue;
    }

    private sealed class Shipment : ISpecificRecord
    {
        public ShipmentState State { get; set; }

        public Seal Seal { get; set; } = new();

        public IList<Parcel> Parcels { get; set; } = [];

        public IDictionary<string, IList<ShipmentState?>> History { get; set; } = new Dictionary<string, IList<ShipmentState?>>();

        public object? Payload { get; set; }

        public Shipment? Previous { get; set; }

        public Schema Schema => ShipmentSchema;

        public object? Get(int fieldPos) => new object?[] { State, Seal, Parcels, History, Payload, Previous }[fieldPos];

        public void Put(int fieldPos, object fieldValue) =>
            _ = fieldPos switch
            {
                0 => State = (ShipmentState)fieldValue,
                1 => Seal = (Seal)fieldValue,
                2 => Parcels = (IList<Parcel>)fieldValue,
                3 => History = (IDictionary<string, IList<ShipmentState?>>)fieldValue,
                4 => Payload = fieldValue,
                _ => Previous = (Shipment?)fieldValue,
            };
    }
}
