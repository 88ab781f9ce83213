using Barnabas.Connect.Converters;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tests;

public sealed class FloatConverterTests
{
    [Theory]
    [InlineData(1.5f)]
    [InlineData(1.5)]
    public void A_round_trip_keeps_the_type(object value)
    {
        var converter = new FloatConverter(value is double);
        var bytes = converter.FromConnectData("topic", ConnectHeaders.Empty, null, value);

        var read = converter.ToConnectData("topic", ConnectHeaders.Empty, bytes).Value;

        Assert.IsType(value.GetType(), read);
        Assert.Equal(value, read);
    }
}
