using System.Buffers.Binary;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>
/// Tells redelivered records from new ones that reuse their offsets, as after a restore or an unclean election. The commit log keeps the fingerprints of a
/// sample of the records, which includes the last one. A log only loses its end, so a record that equals its sample also verifies all records before it. If a
/// sample differs, the records since the last verified one must be stored again. Belongs to one partition's writer, and performs no I/O.
/// </summary>
internal sealed class ReplayCheck
{
    private const int MaxSamples = 512;
    private const int SampleBytes = sizeof(long) + sizeof(uint);

    // Thinning keeps gaps of about this fraction of the distance from the last record, which leaves about 400 samples of 10^12 records.
    private const int GapDivisor = 16;

    // A new leader's high watermark can be behind for a moment.
    private const long EndOfLogDelayMs = 10_000;

    private readonly List<Sample> _samples = [];
    private long _checkedAt;

    /// <summary>The offset of the first skipped record that no sample has verified yet; null if there is none.</summary>
    public long? FirstUnverified { get; private set; }

    private long LastOffset => _samples.Count == 0 ? -1 : _samples[^1].Offset;

    /// <summary>Returns the stored samples whose offsets are below a limit.</summary>
    public static byte[]? Truncate(byte[]? samples, long offset) => samples?[..(Parse(samples).Count(sample => sample.Offset < offset) * SampleBytes)];

    /// <summary>Replaces the samples with those of a commit log entry.</summary>
    public void Load(byte[]? samples)
    {
        _samples.Clear();
        _samples.AddRange(Parse(samples ?? []));
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[_samples.Count * SampleBytes];
        foreach (var (index, (offset, fingerprint)) in _samples.Index())
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(index * SampleBytes), offset);
            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan((index * SampleBytes) + sizeof(long)), fingerprint);
        }
        return bytes;
    }

    /// <summary>Samples a record that the writer has handled.</summary>
    public void Add(SinkRecord record)
    {
        if (record.Offset <= LastOffset)
            return;
        if (_samples.Count >= MaxSamples)
            Thin();
        _samples.Add(new(record.Offset, (uint)record.Fingerprint));
    }

    /// <summary>Whether the log has been truncated, so that this record or an unverified one before it may be new.</summary>
    /// <param name="record">The record.</param>
    /// <param name="progress">The stored offsets.</param>
    /// <param name="isRewound">Whether the consumer has moved back without a seek.</param>
    /// <param name="now">The wall clock.</param>
    public bool ShowsTruncation(SinkRecord record, Progress progress, bool isRewound, long now)
    {
        if (record.Offset > LastOffset)
            return isRewound || FirstUnverified is not null || progress.IsSupersededBy(record.Offset, record.Timestamp);
        _checkedAt = now;
        if (_samples.BinarySearch(new(record.Offset, 0)) is >= 0 and var index)
        {
            if (_samples[index].Fingerprint != (uint)record.Fingerprint)
                return true;
            FirstUnverified = null;
            return false;
        }
        if (progress.IsSupersededBy(record.Offset, record.Timestamp))
            return true;
        if (progress.Covers(record.Offset))
            FirstUnverified = Math.Min(FirstUnverified ?? record.Offset, record.Offset);
        return false;
    }

    /// <summary>Whether unverified records have waited so long for the next sample that the end of the log shows a truncation.</summary>
    public bool IsOverdue(long now) => FirstUnverified is not null && now - _checkedAt >= EndOfLogDelayMs;

    /// <summary>Prepares for a seek. Returns its target, which is moved back to include the unverified records.</summary>
    public long Rewind(long offset)
    {
        (offset, FirstUnverified) = (Math.Min(offset, FirstUnverified ?? offset), null);
        return offset;
    }

    private static IEnumerable<Sample> Parse(byte[] samples) =>
        Enumerable
            .Range(0, samples.Length / SampleBytes)
            .Select(index => new Sample(
                BinaryPrimitives.ReadInt64BigEndian(samples.AsSpan(index * SampleBytes)),
                BinaryPrimitives.ReadUInt32BigEndian(samples.AsSpan((index * SampleBytes) + sizeof(long)))
            ));

    private void Thin()
    {
        var (last, kept) = (LastOffset, _samples.Count - 1);
        for (var i = kept - 1; i >= 0; i--)
        {
            if (_samples[kept].Offset - _samples[i].Offset >= (last - _samples[i].Offset) / GapDivisor)
                _samples[--kept] = _samples[i];
        }
        _samples.RemoveRange(0, kept);
    }

    private readonly record struct Sample(long Offset, uint Fingerprint) : IComparable<Sample>
    {
        public int CompareTo(Sample other) => Offset.CompareTo(other.Offset);
    }
}
