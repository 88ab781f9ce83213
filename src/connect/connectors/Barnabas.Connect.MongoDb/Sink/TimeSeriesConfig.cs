using System.Globalization;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Documents;
using Barnabas.Connect.PlainJson;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>The <c>timeseries.</c> settings: the options of the collection, and the conversion of the time field.</summary>
internal sealed class TimeSeriesConfig
{
    private const int DateDigits = 3;
    private const string FormatKey = "timeseries.timefield.auto.convert.date.format";
    private const string LocaleKey = "timeseries.timefield.auto.convert.locale.language.tag";

    private readonly ConfigValues _values;
    private readonly string _timeField;
    private readonly StrictDateFormat? _format;
    private readonly EpochUnit _unit;
    private readonly Coercer _schemaless;
    private readonly Coercer _declared;

    private TimeSeriesConfig(ConfigValues values, TimeProvider time)
    {
        (_values, _timeField) = (values, values.GetString("timeseries.timefield"));
        ConvertsTime = values.GetBoolean("timeseries.timefield.auto.convert");
        _unit = EpochUnit.Of(values, EpochUnit.Key);
        (_schemaless, _declared) = (Coercion.Timestamp(DateDigits, _unit), Coercion.Timestamp(DateDigits, _unit.Trusted()));
        _format = ReadFormat(values.GetString(FormatKey), time);
        var (tag, pattern) = (values.GetString(LocaleKey), values.GetString(FormatKey));
        if (tag.Split('-')[0] is not ("" or "en") && (pattern.AsSpan().ContainsAny("Ea") || pattern.Contains("MMM", StringComparison.Ordinal)))
            throw new ConfigException(LocaleKey, tag, "Names of months and days are supported only in English");
    }

    public bool ConvertsTime { get; }

    /// <summary>Limits a filter to the times of some measurements, because a time series has no index on <c>_id</c>.</summary>
    public void LimitToTimesOf(IEnumerable<BsonDocument> measurements, BsonDocument filter)
    {
        if (measurements.Select(measurement => measurement.Field(_timeField)).OfType<BsonDateTime>().ToList() is { Count: > 0 } times)
            filter[_timeField] = new BsonDocument { { "$gte", times.Min() }, { "$lte", times.Max() } };
    }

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

    /// <summary>Converts the time field to a date. A number is in <c>epoch.time.unit</c>, unless its schema declares a unit.</summary>
    /// <exception cref="DataException">The text or number is not a date.</exception>
    public void ConvertTime(SinkDocument document, RoundingWarnings warnings)
    {
        var schema = (document.Record.Value as Struct)?.Schema.Field(_timeField)?.Schema;
        var value = document.Value?.Field(_timeField) switch
        {
            BsonString text => (_format is null ? ReadText(text.Value) : _format.Parse(text.Value)?.UtcDateTime) ?? throw InvalidText(),
            BsonInt32 number => number.Value,
            BsonInt64 number => number.Value,
            BsonDouble number => number.Value,
            BsonDecimal128 number when double.IsFinite(number.ToDouble()) => BigDecimal.Parse(number.Value.ToString()),
            _ => null,
        };
        if (value is null)
            return;
        if (TimeUnits.ToEpochMilliseconds(value is double real ? (long)real : value, schema) is { } milliseconds)
        {
            document.Value![_timeField] = new BsonDateTime(milliseconds);
            return;
        }

        var fit = (schema is null ? _schemaless : _declared)(ref value);
        if (fit == Fit.Mismatch)
            throw value is string ? InvalidText() : new DataException($"The time field {_timeField} is outside the years 1 to 9999. Check {EpochUnit.Key}");
        if (fit == Fit.Rounded)
            warnings.Report(document.Record.Topic, _timeField, "date");
        document.Value![_timeField] = new BsonDateTime(new DateTimeOffset(((DateTime)value).Ticks, TimeSpan.Zero).ToUnixTimeMilliseconds());

        DataException InvalidText() => new($"The time field {_timeField} does not match {FormatKey}");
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

    // Digits that are neither a compact date nor evidently an epoch time need a format.
    private object? ReadText(string text) =>
        !TimeText.IsDigits(text) ? TimeText.ResolveZone(text)
        : TimeText.IsEpoch(text, _unit) || TimeText.ParseCompact(text) is not null ? text
        : null;
}
