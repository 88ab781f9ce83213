using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Tests.Serialization;

/// <summary>JSON of other producers, and of other versions of a type.</summary>
public sealed partial class JsonShapeTests
{
    private static readonly string[] Spellings =
    [
        """{"device_id":7,"motor_temperature":81.5,"last_error":"hot","unknown":[1]}""",
        """{"deviceId":7,"motorTemperature":81.5,"lastError":"hot"}""",
        """{"device-id":7,"motor-temperature":81.5,"last-error":"hot"}""",
        """{"DeviceId":7,"MotorTemperature":81.5,"LastError":"hot","unknown":null}""",
        """{"DEVICE_ID":7,"MOTOR_TEMPERATURE":81.5,"LAST_ERROR":"hot"}""",
    ];

    [Fact]
    public void Each_naming_convention_is_read_whatever_the_previous_record_had()
    {
        AssertRead(Deserializers.For<Measurement>(), new(7, 81.5, "hot"));
        AssertRead(Deserializers.Json(Shapes.Default.Measurement), new(7, 81.5, "hot"));
        AssertRead(Deserializers.Json<Measurement>(new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower }), new(7, 81.5, "hot"));
        var settable = new Settable
        {
            DeviceId = 7,
            MotorTemperature = 81.5,
            LastError = "hot",
        };
        AssertRead(Deserializers.For<Settable>(), settable);
        AssertRead(Deserializers.Json(Shapes.Default.Settable), settable);
        var initialized = new Initialized { DeviceId = 7, LastError = "hot" };
        AssertRead(Deserializers.For<Initialized>(), initialized);
        AssertRead(Deserializers.Json(Shapes.Default.Initialized), initialized);
        AssertRead(Deserializers.For<Optional>(), new(7, "hot"));
        AssertRead(Deserializers.Json(Shapes.Default.Optional), new(7, "hot"));

        static void AssertRead<T>(IDeserializer<T?> deserializer, T expected)
        {
            foreach (var json in Spellings.Concat(Enumerable.Reverse(Spellings)))
                Assert.Equal(expected, Read(deserializer, json));
        }
    }

    [Fact]
    public void Nested_names_are_converted_but_dictionary_keys_and_explicit_names_are_not()
    {
        var read = Read<Box<Dictionary<string, Optional[]>>>("""{"content":{"hall_a":[{"device_id":7}]}}""");
        Assert.Equal(7, read.Content["hall_a"][0].DeviceId);
        Assert.Equal(new Sold(new(7)), Read<Event>("""{"$type":"sold","sold_by":{"device_id":7}}"""));
        Assert.Equal(new Named(1, 2), Read<Named>("""{"tsMs":1,"device_id":2}"""));
    }

    [Fact]
    public void A_constructor_that_rejects_the_arguments_of_another_convention_does_not_fail_the_record()
    {
        var deserializer = Deserializers.For<Validated>();
        foreach (var json in Spellings)
            Assert.Equal("hot", Read(deserializer, json).LastError);
        Assert.Throws<ArgumentNullException>(() => Read(deserializer, "{}"));
    }

    [Fact]
    public void Quoted_numbers_and_the_names_of_enums_are_read()
    {
        Assert.Equal(new(7, double.NaN, null), Read<Measurement>("""{"deviceId":"7","motorTemperature":"NaN"}"""));
        foreach (var day in (string[])["1", "\"Monday\"", "\"MONDAY\""])
            Assert.Equal(DayOfWeek.Monday, Read<Box<DayOfWeek?>>($$"""{"content":{{day}}}""").Content);
    }

    [Fact]
    public void Every_spelling_of_names_and_enums_is_read_in_any_order_of_members()
    {
        var deserializer = Deserializers.For<Event>();
        var records =
            from names in (string[][])
                [
                    ["addressLine1", "parcelState"],
                    ["address_line1", "parcel_state"],
                    ["address_line_1", "parcel_state"],
                ]
            from state in (string[])["1", "\"InTransit\"", "\"inTransit\"", "\"IN_TRANSIT\"", "\"in_transit\"", "\"in-transit\""]
            from first in Enumerable.Range(0, 3)
            let members = (string[])["\"$type\":\"shipped\"", $"\"{names[0]}\":\"Main St\"", $"\"{names[1]}\":{state}"]
            select $"{{{string.Join(',', members[first..].Concat(members[..first]))}}}";
        Assert.All(records, json => Assert.Equal(new Shipped("Main St", ParcelState.InTransit), Read(deserializer, json)));
    }

    [Fact]
    public void A_declared_name_of_an_enum_takes_precedence_and_an_unknown_one_is_rejected()
    {
        var counts = Read<Dictionary<ParcelState, int>>("""{"IN_TRANSIT":1,"Lost":2}""");
        Assert.Equal((1, 2), (counts[ParcelState.InTransit], counts[ParcelState.Lost]));
        Assert.Equal(ParcelState.Returned, Read<Box<ParcelState>>("""{"content":"at_depot"}""").Content);
        Assert.Throws<SerializationException>(() => Read<Box<ParcelState>>("""{"content":"IN_FLIGHT"}"""));
        Assert.Throws<SerializationException>(() => Read<Box<ParcelState>>("""{"content":null}"""));
    }

    [Theory]
    [InlineData("""{"deviceId":7}""", "motorTemperature")]
    [InlineData("""{"device_id":7}""", "motor_temperature")]
    [InlineData("""{"deviceId":null,"motorTemperature":1}""", "deviceId")]
    [InlineData("""{"device_id":7.5,"motor_temperature":1}""", "device_id")]
    [InlineData("""{"payload":{"deviceId":7,"motorTemperature":1}}""", "deviceId")]
    [InlineData("""{"deviceId":7,"motorTemperature":1,"last_error":"hot"}""", "device_id")]
    [InlineData("{}", "deviceId")]
    public void A_missing_or_invalid_constructor_argument_is_rejected_by_name(string json, string member) =>
        Assert.Contains(member, Assert.Throws<SerializationException>(() => Read<Measurement>(json)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"payload":{"deviceId":7}}""", "deviceId")]
    [InlineData("""{"deviceId":7,"temp":81.5}""", "motorTemperature")]
    public void A_record_that_lacks_a_property_and_has_an_unknown_member_is_rejected(string json, string member) =>
        Assert.Contains(member, Assert.Throws<SerializationException>(() => Read<Settable>(json)).Message, StringComparison.Ordinal);

    [Fact]
    public void The_properties_of_a_type_with_constructor_parameters_follow_the_same_rules()
    {
        foreach (var deserializer in (IDeserializer<Mixed?>[])[Deserializers.For<Mixed?>(), Deserializers.Json(Shapes.Default.Mixed)])
        {
            var error = Assert.Throws<SerializationException>(() => Read(deserializer, """{"id":1,"device":7}"""));
            Assert.Contains("deviceId", error.Message, StringComparison.OrdinalIgnoreCase);
            Assert.Equal(new(1), Read(deserializer, """{"id":1}"""));
            Assert.Equal(new(1) { DeviceId = 7 }, Read(deserializer, """{"id":1,"device_id":7,"added":1}"""));
        }
    }

    [Fact]
    public void Records_of_an_earlier_or_later_version_of_a_type_are_read()
    {
        Assert.Equal(new() { DeviceId = 7 }, Read<Settable>("""{"deviceId":7}"""));
        Assert.Equal(new() { DeviceId = 7 }, Read<Settable>("""{"deviceId":7,"motorTemperature":0,"removed":1}"""));
        Assert.Equal(new(7, 1, null), Read<Measurement>("""{"deviceId":7,"motorTemperature":1,"added":{}}"""));
        Assert.Equal(new(), Read<Optional>("""{"id":2,"lastError":null}"""));
        Assert.Equal(new(), Read(Deserializers.Json(Shapes.Default.Initialized), "{}"));
        Assert.Equal(0, Read<Tolerant>("""{"id":2}""").DeviceId);
        Assert.Equal(0, Read<Sparse>("{}").Count);
    }

    [Fact]
    public void A_record_without_any_member_of_an_optional_type_is_rejected()
    {
        foreach (var deserializer in (IDeserializer<Optional?>[])[Deserializers.For<Optional?>(), Deserializers.Json(Shapes.Default.Optional)])
        {
            foreach (var json in (string[])["""{"payload":{"deviceId":7},"id":[1]}""", $$"""{"{{new string('x', 200)}}":1}"""])
                Assert.Contains(
                    "only unknown members",
                    Assert.Throws<SerializationException>(() => Read(deserializer, json)).Message,
                    StringComparison.Ordinal
                );
            Assert.Equal(new(7), Read(deserializer, """{"payload":{},"device\u005Fid":7}"""));
            Assert.Equal(new(), Read(deserializer, "{}"));
            Assert.Null(Read(deserializer, "null"));
        }
    }

    [Fact]
    public void Explicit_strictness_applies_to_every_convention()
    {
        var strict = Deserializers.Json<Optional>(new JsonSerializerOptions(JsonSerializerDefaults.Strict));
        Assert.Equal(7, Read(strict, """{"device_id":7}""").DeviceId);
        Assert.Throws<SerializationException>(() => Read(strict, """{"device_id":7,"id":2}"""));
    }

    private static T Read<T>(string json) => Read<T>(Deserializers.For<T>(), json);

    private static T Read<T>(IDeserializer<T?> deserializer, string json) => deserializer.Deserialize(Encoding.UTF8.GetBytes(json), isNull: false, default)!;

    internal sealed record Measurement(int DeviceId, double MotorTemperature, string? LastError);

    internal sealed record Optional(int DeviceId = 0, string? LastError = null);

    internal sealed record Settable
    {
        public int DeviceId { get; set; }

        public double MotorTemperature { get; set; }

        public string? LastError { get; set; }

        public int Retries { get; set; } = 3;
    }

    internal sealed record Mixed(int Id)
    {
        public int DeviceId { get; init; }

        public int Retries { get; set; } = 3;
    }

    internal sealed record Initialized
    {
        public int DeviceId { get; init; }

        public string? LastError { get; init; }
    }

    private sealed class Validated(string? lastError)
    {
        public string LastError { get; } = lastError ?? throw new ArgumentNullException(nameof(lastError));
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    private sealed class Tolerant
    {
        public int DeviceId { get; set; }
    }

    private sealed record Sparse([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count);

    private sealed record Named([property: JsonPropertyName("tsMs")] long Time, int DeviceId);

    private sealed record Box<T>(T Content);

    [JsonDerivedType(typeof(Sold), "sold")]
    [JsonDerivedType(typeof(Shipped), "shipped")]
    private abstract record Event;

    private sealed record Shipped(string? AddressLine1, ParcelState? ParcelState) : Event;

    private enum ParcelState
    {
        AtDepot,
        InTransit,
        Lost,

        [JsonStringEnumMemberName("at_depot")]
        Returned,
    }

    private sealed record Sold(Optional SoldBy) : Event;

    [JsonSerializable(typeof(Measurement))]
    [JsonSerializable(typeof(Mixed))]
    [JsonSerializable(typeof(Optional))]
    [JsonSerializable(typeof(Settable))]
    [JsonSerializable(typeof(Initialized))]
    private sealed partial class Shapes : JsonSerializerContext;
}
