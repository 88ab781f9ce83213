using FsCheck;
using FsCheck.Fluent;

namespace Barnabas.Protocol.Tests;

public class PrimitiveTests
{
    [Fact]
    public void Varints_of_any_value_round_trip() =>
        Check.QuickThrowOnFailure(
            Prop.ForAll<int, long>(
                (small, large) =>
                {
                    using var writer = new MessageWriter();
                    writer.WriteVarint(small);
                    writer.WriteVarlong(large);
                    writer.WriteUnsignedVarint((uint)small);
                    writer.WriteUnsignedVarlong((ulong)large);
                    var reader = new MessageReader(writer.ToArray());
                    return reader.ReadVarint() == small
                        && reader.ReadVarlong() == large
                        && reader.ReadUnsignedVarint() == (uint)small
                        && reader.ReadUnsignedVarlong() == (ulong)large
                        && reader.Remaining == 0;
                }
            )
        );

    [Theory]
    [InlineData(0, "00")]
    [InlineData(-1, "01")]
    [InlineData(1, "02")]
    [InlineData(63, "7e")]
    [InlineData(-64, "7f")]
    [InlineData(64, "8001")]
    [InlineData(int.MaxValue, "feffffff0f")]
    [InlineData(int.MinValue, "ffffffff0f")]
    public void Varints_are_zigzag_encoded(int value, string hex)
    {
        using var writer = new MessageWriter();
        writer.WriteVarint(value);
        Assert.Equal(hex, Convert.ToHexStringLower(writer.ToArray()));
    }

    [Theory]
    [InlineData(0, 1, "AAAAAAAAAAAAAAAAAAAAAQ")]
    [InlineData(0, 0, "AAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData(-1, -1, "_____________________w")]
    public void Ids_are_url_safe_base64(long high, long low, string text)
    {
        Assert.Equal(text, new Uuid(high, low).ToString());
        Assert.Equal(new Uuid(high, low), Uuid.Parse(text));
    }

    [Theory]
    [InlineData("")]
    [InlineData("AAAA")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData("!AAAAAAAAAAAAAAAAAAAAA")]
    public void Invalid_id_strings_are_rejected(string text)
    {
        Assert.False(Uuid.TryParse(text, out _));
        Assert.Throws<FormatException>(() => Uuid.Parse(text));
    }

    [Fact]
    public void Random_ids_never_start_with_a_dash()
    {
        var random = new Random(42);
        for (var i = 0; i < 10_000; i++)
        {
            var id = Uuid.Random(random);
            Assert.NotEqual('-', id.ToString()[0]);
            Assert.Equal(id, Uuid.Parse(id.ToString()));
        }
    }

    [Theory]
    [InlineData(0.0, "0.0")]
    [InlineData(-0.0, "-0.0")]
    [InlineData(1.0, "1.0")]
    [InlineData(-12.5, "-12.5")]
    [InlineData(0.001, "0.001")]
    [InlineData(0.00012, "1.2E-4")]
    [InlineData(9999999.0, "9999999.0")]
    [InlineData(10000000.0, "1.0E7")]
    [InlineData(12345678.0, "1.2345678E7")]
    [InlineData(1.5e300, "1.5E300")]
    [InlineData(double.MaxValue, "1.7976931348623157E308")]
    [InlineData(1e-5, "1.0E-5")]
    [InlineData(123456.789, "123456.789")]
    [InlineData(double.NaN, "NaN")]
    [InlineData(double.NegativeInfinity, "-Infinity")]
    public void Doubles_are_formatted_as_in_Java(double value, string text) => Assert.Equal(text, JavaDouble.ToText(value));

    [Fact]
    public void NameCache_handles_slot_collisions()
    {
        for (var i = 0; i < 20_000; i++)
        {
            var name = $"topic-{i % 9000}-é";
            Assert.Equal(name, NameCache.Get(System.Text.Encoding.UTF8.GetBytes(name)));
            Assert.Equal(name[..^2], NameCache.Get(System.Text.Encoding.UTF8.GetBytes(name[..^2])));
        }
    }

    [Fact]
    public void NameCache_returns_the_same_instance_for_a_repeated_name()
    {
        var bytes = "sensor-stream"u8.ToArray();
        Assert.Same(NameCache.Get(bytes), NameCache.Get(bytes));
    }
}
