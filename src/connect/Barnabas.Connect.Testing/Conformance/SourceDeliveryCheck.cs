using System.Text;
using Barnabas.Connect.Testing.Hosting;
using Barnabas.Protocol;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>Writes to the external system and reads the source's topic.</summary>
internal sealed class SourceDeliveryCheck(ConnectorHarness harness, SourceConformanceOptions options) : DeliveryCheck(harness, options)
{
    private readonly TopicReader _reader = harness.Clients.CreateReader(options.Topic);

    public override ValueTask DisposeAsync() => _reader.DisposeAsync();

    protected override async Task PrepareAsync()
    {
        try
        {
            await Harness.CreateTopicAsync(options.Topic, partitions: 2);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.TopicAlreadyExists)
        {
            // The connector created it during the check of its start.
        }
    }

    public override Task WriteAsync(IReadOnlyList<string> ids) => options.Write(ids);

    public override async Task<Dictionary<string, int>> ReadAsync() =>
        CountIds((await _reader.ReadAsync()).Select(record => Encoding.UTF8.GetString(record.Value ?? [])));
}
