using System.Globalization;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Storage.Partitioning;

/// <summary>Chooses a record's directory below its topic's directory. Not thread-safe.</summary>
internal abstract class Partitioner
{
    /// <summary>A directory as <see cref="DirectoryOf"/> returns it.</summary>
    public abstract string SampleDirectory { get; }

    /// <param name="record">The record.</param>
    /// <param name="timestamp">The result of the timestamp extractor, in Unix epoch milliseconds.</param>
    /// <exception cref="DataException">The record has no valid directory.</exception>
    public abstract string DirectoryOf(SinkRecord record, long timestamp);

    /// <summary>The start of the period that contains a timestamp; constant unless the partitioner is based on time.</summary>
    public virtual long PeriodOf(long timestamp) => 0;
}

/// <summary>One directory per Kafka partition.</summary>
internal sealed class DefaultPartitioner : Partitioner
{
    private (int Partition, string Directory) _last = (0, "partition=0");

    public override string SampleDirectory => "partition=0";

    public override string DirectoryOf(SinkRecord record, long timestamp)
    {
        var partition = record.Partition ?? record.OriginalPartition;
        if (partition != _last.Partition)
            _last = (partition, string.Create(CultureInfo.InvariantCulture, $"partition={partition}"));
        return _last.Directory;
    }
}

/// <summary>One <c>name=value</c> directory level per field.</summary>
internal sealed class FieldPartitioner(IReadOnlyList<string> names) : Partitioner
{
    private const string NullValue = "__HIVE_DEFAULT_PARTITION__";

    private readonly (RecordField Field, string Prefix)[] _fields = [.. names.Select(name => (new RecordField(name), PathSegments.Escape(name) + "="))];

    public override string SampleDirectory => string.Join('/', _fields.Select(level => level.Prefix + NullValue));

    public override string DirectoryOf(SinkRecord record, long timestamp)
    {
        string? directory = null;
        foreach (var (field, prefix) in _fields)
        {
            var text = field.Read(record.Value) switch
            {
                null or "" => NullValue,
                DateTime time => time.ToString(time.TimeOfDay == TimeSpan.Zero ? "yyyy-MM-dd" : "yyyy-MM-dd HH:mm:ss.FFF", CultureInfo.InvariantCulture),
                var value and (string or ValueType) => ValueText.Of(value),
                _ => throw new DataException($"Partition field '{field.Name}' must be a string, a number, a boolean or a date."),
            };
            var segment = PathSegments.CheckLength(prefix + PathSegments.Escape(text));
            directory = directory is null ? segment : $"{directory}/{segment}";
        }

        return directory!;
    }
}

/// <summary>One directory per period of local time.</summary>
internal sealed class TimePartitioner(JodaPattern pattern, long durationMs, TimeZoneInfo zone) : Partitioner
{
    private (long Period, string? Directory) _last;

    public override string SampleDirectory => pattern.Format(DateTime.UnixEpoch);

    public override string DirectoryOf(SinkRecord record, long timestamp)
    {
        var period = PeriodOf(timestamp);
        if (_last.Directory is null || period != _last.Period)
            _last = (period, pattern.Format(LogicalTypes.FromMilliseconds(period)));
        return _last.Directory!;
    }

    public override long PeriodOf(long timestamp)
    {
        var local = timestamp + (long)zone.GetUtcOffset(LogicalTypes.FromMilliseconds(timestamp)).TotalMilliseconds;
        var remainder = local % durationMs;
        return local - (remainder < 0 ? remainder + durationMs : remainder);
    }
}
