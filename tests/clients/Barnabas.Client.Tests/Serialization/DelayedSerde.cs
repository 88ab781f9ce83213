using System.Buffers;
using System.Text;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Tests.Serialization;

/// <summary>Converts text, and waits for <see cref="Gate"/> if the text starts with "slow". Text that ends in "bad" fails afterwards.</summary>
internal sealed class DelayedSerde : IAsynchronousSerializer<string>, IAsynchronousDeserializer<string>
{
    public TaskCompletionSource Gate { get; } = new();

    public int Calls { get; private set; }

    public CancellationToken LastToken { get; private set; }

    public async ValueTask<bool> SerializeAsync(string data, IBufferWriter<byte> output, SerializationContext context, CancellationToken cancellationToken)
    {
        await WaitAsync(data, cancellationToken);
        context.Headers?.Add(new(context.IsKey ? "key" : "value", null));
        output.Write(Encoding.UTF8.GetBytes(data));
        return true;
    }

    public async ValueTask<string> DeserializeAsync(ReadOnlyMemory<byte> data, bool isNull, SerializationContext context, CancellationToken cancellationToken)
    {
        await WaitAsync(Encoding.UTF8.GetString(data.Span), cancellationToken);
        return Encoding.UTF8.GetString(data.Span);
    }

    private async ValueTask WaitAsync(string text, CancellationToken cancellationToken)
    {
        Calls++;
        if (text.StartsWith("slow", StringComparison.Ordinal))
        {
            LastToken = cancellationToken;
            await Gate.Task.WaitAsync(cancellationToken);
            await Task.Yield();
        }
        if (text.EndsWith("bad", StringComparison.Ordinal))
            throw new FormatException(text);
    }
}
