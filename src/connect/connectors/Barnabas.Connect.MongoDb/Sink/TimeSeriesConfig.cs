using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The <c>timeseries.</c> settings: the options of the collection, and the conversion of the time field.</summary>
internal sealed partial class TimeSeriesConfig
{
    private const string FormatKey = "timeseries.timefield.auto.convert.date.format";
    private const string LocaleKey = "timeseries.timefield.auto.convert.locale.language.tag";

    private readonly ConfigValues _values;
    private readonly string _timeField;
    private readonly StrictDateFormat? _format;

    private TimeSeriesConfig(ConfigValues values, TimeProvider time)
    {
        (_values, _timeField) = (values, values.GetString("timeseries.timefield"));
        ConvertsTime = values.GetBoolean("timeseries.timefield.auto.convert");
        _format = ReadFormat(values.GetString(FormatKey), time);
        var (tag, pattern) = (values.GetString(LocaleKey), values.GetString(FormatKey));
        if (tag.Split('-')[0] is not ("" or "en") && (pattern.AsSpan().ContainsAny("Ea") || pattern.Contains("MMM", StringComparison.Ordinal)))
            throw new ConfigException(LocaleKey, tag, "Names of months and days are supported only in English");
    }

    public bool ConvertsTime { get; }

    /// <summary>Returns the settings, or null if the collection is not a time series.</summary>
    public static TimeSeriesConfig? Create(ConfigValues values, TimeProvider time)
    {
        if (values.GetString("timeseries.timefield").Length > 0)
            return new TimeSeriesConfig(values, time);
        foreach (var key in (string[])["timeseries.metafield", "timeseries.granularity", "timeseries.expire.after.seconds"])
        {
            if (values.Originals.GetValueOrDefault(key, "").Trim() is not ("" or "0") and var value)
                throw new ConfigException(key, value, "Requires timeseries.timefield");
        }

        return null;
    }

    public BsonDocument CreateCommand(string collection)
    {
        var (metaField, granularity) = (_values.GetString("timeseries.metafield"), _values.GetChoice("timeseries.granularity"));
        var expiry = _values.GetLong("timeseries.expire.after.seconds");
        var options = new BsonDocument
        {
            { "timeField", _timeField },
            { "metaField", metaField, metaField.Length > 0 },
            { "granularity", granularity, granularity.Length > 0 },
        };
        return new BsonDocument
        {
            { "create", collection },
            { "timeseries", options },
            { "expireAfterSeconds", expiry, expiry > 0 },
        };
    }

    /// <summary>Converts the time field to a date. A number is in Unix epoch milliseconds, unless its schema declares another unit.</summary>
    /// <exception cref="DataException">The text is not a date.</exception>
    public void ConvertTime(SinkDocument document)
    {
        switch (document.Value?.Field(_timeField))
        {
            case BsonString text:
                var time = Parse(text.Value) ?? throw new DataException($"The time field {_timeField} does not match {FormatKey}");
                document.Value[_timeField] = new BsonDateTime(time.ToUnixTimeMilliseconds());
                break;
            case (BsonInt32 or BsonInt64 or BsonDouble { Value: > -1e18 and < 1e18 }) and var number:
                var schema = (document.Record.Value as Struct)?.Schema.Field(_timeField)?.Schema;
                var count = number.IsInt32 ? (object)number.AsInt32 : number.ToInt64();
                document.Value[_timeField] = new BsonDateTime(TimeUnits.ToEpochMilliseconds(count, schema) ?? number.ToInt64());
                break;
        }
    }

    private static StrictDateFormat? ReadFormat(string pattern, TimeProvider time)
    {
        // The original's documented defaults are ISO 8601 written with optional sections.
        if (pattern.Length == 0 || pattern.StartsWith("yyyy-MM-dd[['T'][ ]][HH:mm:ss", StringComparison.Ordinal))
            return null;
        try
        {
            return new StrictDateFormat(pattern, time);
        }
        catch (FormatException error)
        {
            throw new ConfigException(FormatKey, pattern, $"{error.Message}. Leave it unset for ISO 8601");
        }
    }

    [GeneratedRegex(
        @"\A(?<local>\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?)?) ?"
            + @"(?<offset>Z|[+-]\d\d(?::?\d\d)?)? ?\[?(?<zone>[A-Za-z][\w/+-]{1,40})?\]?\z"
    )]
    private static partial Regex IsoTime { get; }

    private DateTimeOffset? Parse(string text)
    {
        if (_format is not null)
            return _format.Parse(text);
        var parts = IsoTime.Match(text).Groups;
        if (!DateTimeOffset.TryParse(parts["local"].Value + parts["offset"].Value, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
            return null;
        if (parts["offset"].Success || !parts["zone"].Success)
            return time;
        return time.Year is > 1 and < 9999 && TimeZoneInfo.TryFindSystemTimeZoneById(parts["zone"].Value, out var zone)
            ? time - zone.GetUtcOffset(time.DateTime)
            : null;
    }
}
