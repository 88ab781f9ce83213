using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for character sets and the text of other types.</summary>
public sealed class StringConverterTests
{
    [Theory]
    [InlineData("UTF8", new byte[] { 0xC3, 0xBC, 0xE2, 0x82, 0xAC })]
    [InlineData("windows-1252", new byte[] { 0xFC, 0x80 })]
    [InlineData("ISO-8859-15", new byte[] { 0xFC, 0xA4 })]
    public void Strings_round_trip_in_the_configured_encoding(string name, byte[] bytes)
    {
        var converter = new StringConverter();
        converter.Configure(new Dictionary<string, string> { ["converter.encoding"] = name }, isKey: false);
        Assert.Equal(bytes, converter.FromConnectData("t", ConnectHeaders.Empty, null, "ü€"));
        Assert.Equal("ü€", converter.ToConnectData("t", ConnectHeaders.Empty, bytes).Value);
    }

    [Fact]
    public void Text_that_the_encoding_cannot_convert_is_rejected()
    {
        var converter = new StringConverter();
        Assert.Contains("converter.encoding", Assert.Throws<DataException>(() => converter.ToConnectData("t", ConnectHeaders.Empty, [0xB0, 0xA1])).Message);
        converter.Configure(new Dictionary<string, string> { ["converter.encoding"] = "ISO-8859-1" });
        Assert.Throws<DataException>(() => converter.FromConnectData("t", ConnectHeaders.Empty, null, "€"));
    }

    [Theory]
    [InlineData(0, "Thu Jan 01 00:00:00 UTC 1970")]
    [InlineData(50, "Thu Jan 01 00:00:00.050 UTC 1970")]
    public void A_timestamp_keeps_its_milliseconds(int milliseconds, string expected) =>
        Assert.Equal(expected, ValueText.Of(DateTime.UnixEpoch.AddMilliseconds(milliseconds)));
}
