using System.Buffers;

namespace Barnabas.Cli.Verbs.Clients.ConsoleConsumer.Formatting;

/// <summary>Formats records. A record's memory is valid only during the call.</summary>
internal interface IMessageFormatter
{
    /// <summary>Prints one record.</summary>
    /// <exception cref="Barnabas.Client.Serialization.SerializationException">The record cannot be deserialized.</exception>
    void Write(in PrintableRecord record, IBufferWriter<byte> output);

    /// <summary>Returns the text that the formatter prints for a key, or null if it does not decode the key.</summary>
    /// <exception cref="Barnabas.Client.Serialization.SerializationException">The key cannot be deserialized.</exception>
    string? DecodeKey(in PrintableRecord record) => null;
}
