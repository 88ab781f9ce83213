namespace Barnabas.Protocol.Tests;

/// <summary>The bytes and JSON that Apache Kafka's classes produce for one message, version and set of field values.</summary>
internal sealed record GoldenLine(string Message, short Version, string Filling, byte[] Bytes, string Json)
{
    public override string ToString() => $"{Message} v{Version} ({Filling})";
}
