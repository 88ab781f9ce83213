namespace Confluent.Kafka.Admin;

/// <summary>A configuration entry to set.</summary>
public class ConfigEntry
{
    /// <summary>The name.</summary>
    public string Name { get; set; }

    /// <summary>The value.</summary>
    public string Value { get; set; }

    /// <summary>The operation that IncrementalAlterConfigsAsync performs.</summary>
    public AlterConfigOpType IncrementalOperation { get; set; }
}

/// <summary>One possible source of a config value. Earlier synonyms take precedence.</summary>
public class ConfigSynonym
{
    /// <summary>The name.</summary>
    public string Name { get; set; }

    /// <summary>The value.</summary>
    public string Value { get; set; }

    /// <summary>The source of the value.</summary>
    public ConfigSource Source { get; set; }
}

/// <summary>A configuration entry.</summary>
public class ConfigEntryResult
{
    /// <summary>The name.</summary>
    public string Name { get; set; }

    /// <summary>The value, or null if it is sensitive.</summary>
    public string Value { get; set; }

    /// <summary>Whether the entry cannot be changed dynamically.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>Whether the entry has its default value.</summary>
    public bool IsDefault { get; set; }

    /// <summary>Whether its value is secret.</summary>
    public bool IsSensitive { get; set; }

    /// <summary>The source of the value.</summary>
    public ConfigSource Source { get; set; }

    /// <summary>The synonyms, in order of precedence.</summary>
    public List<ConfigSynonym> Synonyms { get; set; }
}

/// <summary>Options for replacing configurations.</summary>
public class AlterConfigsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether to validate the request without applying it.</summary>
    public bool ValidateOnly { get; set; }
}

/// <summary>The result of replacing one resource's configuration.</summary>
public class AlterConfigsReport
{
    /// <summary>The resource that the configuration belongs to.</summary>
    public ConfigResource ConfigResource;

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some configurations were not replaced.</summary>
public class AlterConfigsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public AlterConfigsException(List<AlterConfigsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.ConfigResource))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<AlterConfigsReport> Results { get; }
}

/// <summary>Options for changing configurations.</summary>
public class IncrementalAlterConfigsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether to validate the request without applying it.</summary>
    public bool ValidateOnly { get; set; }
}

/// <summary>A configuration that was changed.</summary>
public class IncrementalAlterConfigsResult
{
    /// <summary>The resource that the configuration belongs to.</summary>
    public ConfigResource ConfigResource;
}

/// <summary>The result of altering one resource's configuration.</summary>
public class IncrementalAlterConfigsReport
{
    /// <summary>The resource that the configuration belongs to.</summary>
    public ConfigResource ConfigResource;

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some configurations were not changed.</summary>
public class IncrementalAlterConfigsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public IncrementalAlterConfigsException(List<IncrementalAlterConfigsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.ConfigResource))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<IncrementalAlterConfigsReport> Results { get; }
}

/// <summary>Options for reading configurations.</summary>
public class DescribeConfigsOptions
{
    /// <summary>The request timeout, or null to use <c>socket.timeout.ms</c>.</summary>
    public TimeSpan? RequestTimeout { get; set; }
}

/// <summary>A configuration.</summary>
public class DescribeConfigsResult
{
    /// <summary>The resource that the configuration belongs to.</summary>
    public ConfigResource ConfigResource;

    /// <summary>The config entries by name.</summary>
    public Dictionary<string, ConfigEntryResult> Entries { get; set; }
}

/// <summary>A resource's configuration, or the error.</summary>
public class DescribeConfigsReport
{
    /// <summary>The resource that the configuration belongs to.</summary>
    public ConfigResource ConfigResource;

    /// <summary>The config entries by name.</summary>
    public Dictionary<string, ConfigEntryResult> Entries { get; set; }

    /// <summary>The error, or <c>NoError</c> on success.</summary>
    public Error Error { get; set; }
}

/// <summary>Some configurations could not be read.</summary>
public class DescribeConfigsException : KafkaException
{
    /// <summary>Creates the exception from results that include a failure.</summary>
    public DescribeConfigsException(List<DescribeConfigsReport> results)
        : base(new Error(ErrorCode.Local_Partial, Failures.Describe(results, result => result.Error, result => result.ConfigResource))) => Results = results;

    /// <summary>The detailed results of the request.</summary>
    public List<DescribeConfigsReport> Results { get; }
}
