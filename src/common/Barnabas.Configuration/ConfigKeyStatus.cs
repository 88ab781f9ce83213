namespace Barnabas.Configuration;

/// <summary>Whether a node acts on a broker, topic or group key.</summary>
internal enum ConfigKeyStatus
{
    /// <summary>The key takes effect, and so does a dynamic value if its update mode allows one.</summary>
    Implemented,

    /// <summary>The value in the configuration file takes effect. A dynamic value is accepted, as in Apache Kafka, but only logs a warning.</summary>
    ImplementedStatically,

    /// <summary>The key tunes a part of Apache Kafka that has no counterpart here. Setting it logs the reason.</summary>
    NotApplicable,

    /// <summary>The behavior that the key asks for is missing. Setting it logs a warning.</summary>
    Unsupported,
}
