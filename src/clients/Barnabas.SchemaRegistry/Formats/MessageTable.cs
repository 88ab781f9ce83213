using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>
/// The messages of a schema with their indexes, by name without the package. A registry returns a schema as .proto text or as a base64 descriptor; only the
/// message names of a text are parsed.
/// </summary>
/// <remarks>
/// A descriptor has a nested entry type for each map field, and a text with <c>map&lt;,&gt;</c> does not, so the indexes of later nested messages differ.
/// As in Confluent's Java deserializer, indexes refer to the schema in the form that the registry returns. Confluent's .NET serializer always counts entry
/// types, so readers also accept the other numbering, unless the indexes belong to another message.
/// </remarks>
internal sealed class MessageTable
{
    private readonly Dictionary<string, (int[] Indexes, int[] Fallback)> _messages = [];

    private MessageTable() { }

    /// <summary>Whether the schema is a text with <c>map&lt;,&gt;</c>, for which Confluent's Java and .NET serializers write different indexes.</summary>
    public bool HasMapSyntax { get; private set; }

    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static MessageTable Of(SchemaDefinition schema)
    {
        var table = new MessageTable();
        var bytes = new byte[schema.Text.Length];
        if (Convert.TryFromBase64String(schema.Text, bytes, out var count))
            table.AddAll(Parse(bytes.AsSpan(0, count)).MessageType, "", [], []);
        else
            table.HasMapSyntax = new ProtoText(schema.Text).ReadMessages(table.Add);
        return table;
    }

    /// <summary>The indexes of a message, or null if the schema does not have it.</summary>
    public int[]? Find(string name) => _messages.TryGetValue(name, out var message) ? message.Indexes : null;

    /// <summary>The name of the message at these indexes, or null if there is none.</summary>
    public string? NameAt(int[] indexes) => _messages.FirstOrDefault(message => message.Value.Indexes.AsSpan().SequenceEqual(indexes)).Key;

    /// <summary>The name of the message at these indexes in the fallback numbering, or null if there is none.</summary>
    public string? FallbackNameAt(int[] indexes) => _messages.FirstOrDefault(message => message.Value.Fallback.AsSpan().SequenceEqual(indexes)).Key;

    private static FileDescriptorProto Parse(ReadOnlySpan<byte> descriptor)
    {
        try
        {
            return FileDescriptorProto.Parser.ParseFrom(descriptor);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("the registry's schema is neither a .proto text nor a descriptor", e);
        }
    }

    private void AddAll(IReadOnlyList<DescriptorProto> messages, string outer, int[] path, int[] pathWithoutMaps)
    {
        var maps = 0;
        for (var i = 0; i < messages.Count; i++)
        {
            if (messages[i].Options?.MapEntry == true)
            {
                maps++;
                continue;
            }
            Add(outer + messages[i].Name, [.. path, i], [.. pathWithoutMaps, i - maps]);
            AddAll(messages[i].NestedType, $"{outer}{messages[i].Name}.", [.. path, i], [.. pathWithoutMaps, i - maps]);
        }
    }

    private void Add(string name, int[] indexes, int[] fallback)
    {
        if (!_messages.TryAdd(name, (indexes, fallback)))
            throw new InvalidDataException($"the registry's schema has two messages named {name}");
    }
}
