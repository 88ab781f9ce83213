namespace Barnabas.Metadata.Formatting;

/// <summary>Thrown when storage cannot be formatted. The messages match Kafka's.</summary>
public sealed class FormatterException : Exception
{
    /// <summary>Creates an exception with a message.</summary>
    public FormatterException(string message)
        : base(message) { }

    /// <summary>Creates an exception with a message and an inner exception.</summary>
    public FormatterException(string message, Exception cause)
        : base(message, cause) { }
}
