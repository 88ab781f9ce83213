using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Tests;

public sealed class TransformCompatibilityTests
{
    [Theory]
    [InlineData("blacklist", "kept")]
    [InlineData("whitelist", "named")]
    public void ReplaceField_honours_the_keys_that_Kafka_4_removed(string key, string remaining)
    {
        var result = Apply(new ReplaceField(RecordPart.Value), new Dictionary<object, object?> { ["named"] = 1, ["kept"] = 2 }, (key, "named"));
        Assert.Equal(remaining, Assert.Single((IReadOnlyDictionary<object, object?>)result!).Key);
    }

    [Fact]
    public void Text_keeps_its_date_before_1582_and_has_the_Unix_time_of_Java()
    {
        Assert.Equal(DateTime.MinValue, Convert("0001-01-01", "Date"));
        Assert.Equal("1500-03-01", Convert(new DateTime(1500, 3, 1, 0, 0, 0, DateTimeKind.Utc), "string"));
        Assert.Equal(-12_219_379_200_000L, Convert("1582-10-04", "unix"));

        static object? Convert(object value, string target) =>
            Apply(new TimestampConverter(RecordPart.Value), value, ("target.type", target), ("format", "yyyy-MM-dd"));
    }

    private static object? Apply(ITransformation transform, object value, params (string Key, string Value)[] settings)
    {
        transform.Configure(settings.ToDictionary());
        return transform
            .Apply(
                new SourceRecord
                {
                    Topic = "t",
                    ValueSchema = (value as Struct)?.Schema,
                    Value = value,
                }
            )!
            .Value;
    }
}
