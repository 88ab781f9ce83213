using Barnabas.Connect.Converters;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for character sets other than UTF-8.</summary>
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
}
