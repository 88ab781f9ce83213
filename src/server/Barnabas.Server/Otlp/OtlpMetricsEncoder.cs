using System.Buffers.Binary;
using System.Text;
using Barnabas.Broker.Telemetry;

namespace Barnabas.Server.Otlp;

/// <summary>
/// Encodes samples as an OTLP ExportMetricsServiceRequest. The OpenTelemetry SDK is not used for metrics, because it fixes an instrument's capacity at
/// creation and does not reclaim the capacity of removed series, whereas topics and groups are created and deleted at any time.
/// </summary>
internal sealed class OtlpMetricsEncoder(string scopeName, IReadOnlyList<(string Name, string Value)> resource, DateTimeOffset startedAt)
{
    private const int Cumulative = 2;

    // The field numbers are those of opentelemetry/proto/metrics/v1/metrics.proto.
    public byte[] Encode(IEnumerable<MetricSample> samples, DateTimeOffset now)
    {
        var scopeMetrics = new Message().Add(1, new Message().Add(1, scopeName));
        foreach (var family in samples.GroupBy(sample => sample.Name, StringComparer.Ordinal))
            scopeMetrics.Add(2, Metric(family, now));
        var resourceMetrics = new Message().Add(1, Attributes(1, resource)).Add(2, scopeMetrics);
        return new Message().Add(1, resourceMetrics).ToArray();
    }

    private Message Metric(IGrouping<string, MetricSample> family, DateTimeOffset now)
    {
        const int gauge = 5;
        const int sum = 7;
        const int temporality = 2;
        const int isMonotonic = 3;
        var points = new Message();
        foreach (var sample in family)
            points.Add(1, DataPoint(sample, now));
        var first = family.First();
        var metric = new Message().Add(1, first.Name).Add(2, first.Help);
        return first.Kind == MetricKind.Gauge
            ? metric.Add(gauge, points)
            : metric.Add(sum, points.AddVarint(temporality, Cumulative).AddVarint(isMonotonic, 1));
    }

    private Message DataPoint(MetricSample sample, DateTimeOffset now) =>
        Attributes(7, sample.Labels)
            .AddFixed64(2, UnixNanoseconds(startedAt))
            .AddFixed64(3, UnixNanoseconds(now))
            .AddFixed64(4, BitConverter.DoubleToInt64Bits(sample.Value));

    private static Message Attributes(int field, IReadOnlyList<(string Name, string Value)> attributes)
    {
        var owner = new Message();
        foreach (var (name, value) in attributes)
            owner.Add(field, new Message().Add(1, name).Add(2, new Message().Add(1, value)));
        return owner;
    }

    private static long UnixNanoseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>A protobuf message under construction.</summary>
    private sealed class Message
    {
        private const int Varint = 0;
        private const int Fixed64 = 1;
        private const int LengthDelimited = 2;

        private readonly List<byte> _bytes = [];

        public Message Add(int field, string text) => AddBytes(field, Encoding.UTF8.GetBytes(text));

        public Message Add(int field, Message nested) => AddBytes(field, nested._bytes);

        public Message AddVarint(int field, int value)
        {
            WriteVarint((field << 3) | Varint);
            WriteVarint(value);
            return this;
        }

        public Message AddFixed64(int field, long value)
        {
            WriteVarint((field << 3) | Fixed64);
            Span<byte> bytes = stackalloc byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
            _bytes.AddRange(bytes);
            return this;
        }

        public byte[] ToArray() => [.. _bytes];

        private Message AddBytes(int field, IReadOnlyCollection<byte> bytes)
        {
            WriteVarint((field << 3) | LengthDelimited);
            WriteVarint(bytes.Count);
            _bytes.AddRange(bytes);
            return this;
        }

        private void WriteVarint(int value)
        {
            for (; value >= 0x80; value >>= 7)
                _bytes.Add((byte)((value & 0x7F) | 0x80));
            _bytes.Add((byte)value);
        }
    }
}
