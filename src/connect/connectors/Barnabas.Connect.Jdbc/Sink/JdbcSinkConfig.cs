using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Jdbc.Dialects;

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
    private const string Writes = "Writes";
    private const string DataMapping = "Data Mapping";
    private const string Ddl = "DDL Support";
    private const string Retries = "Retries";

    public static readonly ConfigDef Definition = ConnectionKeys
        .Define()
        .Define(
            new("insert.mode", ConfigType.String)
            {
                Default = "insert",
                Validator = ConfigValidators.OneOfIgnoringCase("insert", "upsert", "update"),
                Importance = ConfigImportance.High,
                Group = Writes,
                Documentation = "The write mode: insert adds rows, upsert adds or updates them, and update only changes existing rows.",
            }
        )
        .Define(
            new("batch.size", ConfigType.Int)
            {
                Default = "3000",
                Validator = ConfigValidators.AtLeast("0"),
                Group = Writes,
                Documentation = "The maximum number of rows per batch.",
            }
        )
        .Define(
            new("delete.enabled", ConfigType.Boolean)
            {
                Default = "false",
                Group = Writes,
                Documentation = "Whether a tombstone deletes the row with its key. Requires pk.mode=record_key.",
            }
        )
        .Define(
            new("table.name.format", ConfigType.String)
            {
                Default = "${topic}",
                Validator = ConfigValidators.NonEmptyText,
                Group = DataMapping,
                Documentation =
                    "The table name, in which ${topic} is replaced with the topic. A dot outside double quotes separates the schema from the table.",
            }
        )
        .Define(
            new("pk.mode", ConfigType.String)
            {
                Default = "none",
                Validator = ConfigValidators.OneOfIgnoringCase("none", "kafka", "record_key", "record_value"),
                Importance = ConfigImportance.High,
                Group = DataMapping,
                Documentation = "The source of the primary key.",
            }
        )
        .Define(
            new("pk.fields", ConfigType.List)
            {
                Default = "",
                Group = DataMapping,
                Documentation = "The primary key column names. Their meaning depends on pk.mode.",
            }
        )
        .Define(
            new("fields.whitelist", ConfigType.List)
            {
                Default = "",
                Group = DataMapping,
                Documentation = "The value fields to write. If empty, all fields are written.",
            }
        )
        .Define(
            new("string.output.value.column.name", ConfigType.String)
            {
                Default = "record_value",
                Validator = ConfigValidators.NonEmptyText,
                Importance = ConfigImportance.Low,
                Group = DataMapping,
                Documentation = "The column for string values, such as those from StringConverter.",
            }
        )
        .Define(
            new("timestamp.fields.list", ConfigType.List)
            {
                Default = "",
                Group = DataMapping,
                Documentation = "The int64 or numeric string fields that contain Unix epoch timestamps.",
            }
        )
        .Define(
            new("timestamp.precision.mode", ConfigType.String)
            {
                Default = "microseconds",
                Validator = ConfigValidators.OneOfIgnoringCase("microseconds", "nanoseconds"),
                Group = DataMapping,
                Documentation = "The unit of the fields in timestamp.fields.list.",
            }
        )
        .Define(
            new("auto.create", ConfigType.Boolean)
            {
                Default = "false",
                Group = Ddl,
                Documentation = "Whether a missing table is created.",
            }
        )
        .Define(
            new("auto.evolve", ConfigType.Boolean)
            {
                Default = "false",
                Group = Ddl,
                Documentation = "Whether missing columns are added.",
            }
        )
        .Define(
            new("max.retries", ConfigType.Int)
            {
                Default = "10",
                Validator = ConfigValidators.AtLeast("0"),
                Group = Retries,
                Documentation =
                    "The maximum number of retries of a failed write. If unset, only foreign key violations have this limit, and the sink waits "
                    + "indefinitely for the database, a table or a permission.",
            }
        )
        .Define(
            new("retry.backoff.ms", ConfigType.Int)
            {
                Default = "3000",
                Validator = ConfigValidators.AtLeast("0"),
                Group = Retries,
                Documentation = "The backoff before a failed write is retried, in milliseconds.",
            }
        )
        .Define(
            new("replace.null.with.default", ConfigType.Boolean)
            {
                Default = "true",
                Group = DataMapping,
                Documentation = "Whether to write a field's default value if the field is null.",
            }
        );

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
    }

    public ConfigValues Values { get; }

    public WriteMode Mode { get; }

    public PrimaryKeyMode KeyMode { get; }

    public IReadOnlyList<string> KeyFields { get; }

    public IReadOnlySet<string> Fields { get; }

    /// <summary>The numeric fields that contain timestamps.</summary>
    public IReadOnlySet<string> Times { get; }

    /// <summary>Whether a tombstone deletes the row with its key.</summary>
    public bool Deletes { get; }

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
        if (KeyMode == PrimaryKeyMode.Kafka && KeyFields.Count is not (0 or 3))
            yield return (
                "pk.fields",
                $"pk.mode=kafka needs three columns in pk.fields, for topic, partition and offset, or none for __connect_topic, "
                    + $"__connect_partition and __connect_offset; there are {KeyFields.Count}: {string.Join(", ", KeyFields)}"
            );
    }
}
