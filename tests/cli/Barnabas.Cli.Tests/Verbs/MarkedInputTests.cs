using System.Text;
using Barnabas.Cli.Tests.Support;
using Barnabas.Cli.Verbs.Clients.ConsoleProducer;

namespace Barnabas.Cli.Tests.Verbs;

public sealed class MarkedInputTests
{
    private const string Text = "{\"gr\u00fcn\":1}\nzwei \ud83d\ude00\n";

    public static TheoryData<string, byte[]> Marked()
    {
        var data = new TheoryData<string, byte[]>();
        foreach (
            var encoding in (Encoding[])[new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32, new UTF32Encoding(true, true)]
        )
            data.Add(Text, [.. encoding.GetPreamble(), .. encoding.GetBytes(Text)]);
        data.Add(Text, Encoding.UTF8.GetBytes(Text));
        data.Add("", []);
        data.Add("\u00ef", Encoding.UTF8.GetBytes("\u00ef"));
        return data;
    }

    [Theory]
    [MemberData(nameof(Marked))]
    public async Task A_byte_order_mark_selects_the_input_encoding(string expected, byte[] bytes)
    {
        for (var maxChunkBytes = 1; maxChunkBytes < 6; maxChunkBytes++)
            Assert.Equal(expected, Encoding.UTF8.GetString(await ReadAsync(bytes, maxChunkBytes)));
    }

    [Fact]
    public async Task Input_without_a_byte_order_mark_is_unchanged()
    {
        byte[] bytes = [0xFF, 0x41, 0x0A, 0xFE];
        Assert.Equal(bytes, await ReadAsync(bytes, 3));
    }

    [Theory]
    [InlineData("EFBBBF41F10A")]
    [InlineData("FFFE410000D80A00")]
    [InlineData("FEFF004100")]
    public Task Input_that_contradicts_its_mark_is_rejected(string hex) =>
        Assert.ThrowsAsync<DecoderFallbackException>(() => ReadAsync(Convert.FromHexString(hex), 3));

    private static async Task<byte[]> ReadAsync(byte[] bytes, int maxChunkBytes)
    {
        using var output = new MemoryStream();
        await using var input = await MarkedInput.OpenAsync(new ChunkedStream(bytes, new Random(1), maxChunkBytes), TestContext.Current.CancellationToken);
        await input.CopyToAsync(output, TestContext.Current.CancellationToken);
        return output.ToArray();
    }
}
