using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>The source of a row's primary key.</summary>
public enum PrimaryKeyMode
{
    /// <summary>No primary key.</summary>
    None,

    /// <summary>Topic, partition and offset.</summary>
    Kafka,

    /// <summary>The record's key.</summary>
    RecordKey,

    /// <summary>Fields of the record's value.</summary>
    RecordValue,
}

/// <summary>The sink's configuration.</summary>
internal sealed class JdbcSinkConfig
{
    public static readonly ConfigDef Definition = PlainJsonOptions.Define(ConnectionKeys.Define().DefineTable(typeof(JdbcSinkConfig).Assembly, "sink.txt"));

    public JdbcSinkConfig(IReadOnlyDictionary<string, string> configs)
        : this(Definition.Parse(configs))
    {
        if (Conflicts().Select(conflict => conflict.Error).FirstOrDefault() is { } error)
            throw new ConfigException(error);
    }

    private JdbcSinkConfig(ConfigValues values)
    {
        Values = values;
        Mode = Enum.Parse<WriteMode>(Values.GetString("insert.mode"), ignoreCase: true);
        KeyMode = Enum.Parse<PrimaryKeyMode>(Values.GetString("pk.mode").Replace("_", "", StringComparison.Ordinal), ignoreCase: true);
        KeyFields = Values.GetList("pk.fields");
        Fields = Values.GetList("fields.whitelist").ToHashSet();
        Times = Values.GetList("timestamp.fields.list").ToHashSet();
        Deletes = Values.GetBoolean("delete.enabled");
        Json = PlainJsonOptions.Of(Values);
        var listed = EpochUnit.Of(Values, "timestamp.precision.mode");
        ListedUnit = !listed.IsExplicit && Json.Unit.IsExplicit ? Json.Unit : listed;
    }

    public ConfigValues Values { get; }

    public WriteMode Mode { get; }

    public PrimaryKeyMode KeyMode { get; }

    public IReadOnlyList<string> KeyFields { get; }

    public IReadOnlySet<string> Fields { get; }

    /// <summary>The numeric fields that contain timestamps.</summary>
    public IReadOnlySet<string> Times { get; }

    /// <summary>Whether a tombstone deletes the row with its key, and a truncation all rows.</summary>
    public bool Deletes { get; }

    public PlainJsonOptions Json { get; }

    /// <summary>The unit of the fields in <see cref="Times"/>.</summary>
    public EpochUnit ListedUnit { get; }

    public TimeZoneInfo Zone => field ??= JavaTimeZones.Parse("db.timezone", Values.GetString("db.timezone"));

    /// <summary>Whether a field of the record's key or value belongs to the primary key, if it is written.</summary>
    public bool IsKeyField(string name, bool isInKey) =>
        isInKey || (KeyMode == PrimaryKeyMode.RecordValue && (KeyFields.Count == 0 || KeyFields.Contains(name)));

    /// <summary>Whether the settings select a field of the record's key or value.</summary>
    public bool IsWritten(string name, bool isInKey) =>
        IsKeyField(name, isInKey) ? KeyFields.Count == 0 || KeyFields.Contains(name) : Fields.Count == 0 || Fields.Contains(name);

    /// <summary>Returns a schemaless field's name as <c>pk.fields</c> spells it if both match the same column, and otherwise unchanged.</summary>
    public string NormalizeKeyName(string name, bool isInKey, TargetTable? table) =>
        (isInKey || KeyMode == PrimaryKeyMode.RecordValue) && !KeyFields.Contains(name)
            ? KeyFields.FirstOrDefault(key => key.Equals(name, StringComparison.OrdinalIgnoreCase) && table?.Find(key) == table?.Find(name)) ?? name
            : name;

    /// <summary>Returns the conflicts between settings, each with the key to report it on.</summary>
    /// <exception cref="ConfigException">An individual value is invalid.</exception>
    public static IEnumerable<(string Key, string Error)> Conflicts(IReadOnlyDictionary<string, string> configs) =>
        new JdbcSinkConfig(Definition.Parse(configs)).Conflicts();

    private IEnumerable<(string Key, string Error)> Conflicts()
    {
        if (Deletes && KeyMode != PrimaryKeyMode.RecordKey)
        {
            const string error = "Primary key mode must be 'record_key' when delete support is enabled: set pk.mode=record_key, or delete.enabled=false";
            yield return ("delete.enabled", error);
            yield return ("pk.mode", error);
        }

        if (Mode != WriteMode.Insert && KeyMode == PrimaryKeyMode.None)
            yield return ("pk.mode", $"insert.mode={Values.GetString("insert.mode")} needs a primary key: set pk.mode to record_key, record_value or kafka");
        if (KeyFields.Contains(Json.OverflowColumn, StringComparer.OrdinalIgnoreCase))
            yield return (PlainJsonOptions.OverflowKey, $"{PlainJsonOptions.OverflowKey} must not be one of pk.fields");
        if (KeyMode == PrimaryKeyMode.Kafka && KeyFields.Count is not (0 or 3))
            yield return (
                "pk.fields",
                $"pk.mode=kafka needs three columns in pk.fields, for topic, partition and offset, or none for __connect_topic, "
                    + $"__connect_partition and __connect_offset; there are {KeyFields.Count}: {string.Join(", ", KeyFields)}"
            );
    }
}
