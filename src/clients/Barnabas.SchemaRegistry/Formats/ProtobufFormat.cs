using System.Buffers;
using Barnabas.Client.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Serializes protoc-generated messages. The schema is the file's descriptor in base64, as Confluent's clients register it.</summary>
internal sealed class ProtobufFormat<T> : SchemaFormat<T>, ISerializer<T>
    where T : class, IMessage<T>, new()
{
    // These files are built into the registry.
    private static readonly string[] s_known = ["google/protobuf/", "google/type/", "confluent/"];

    private readonly MessageDescriptor _message = new T().Descriptor;

    public override SchemaType Type => SchemaType.Protobuf;

    public override object Schema => _message;

    // The indexes of such a message depend on whether the registry's form of the schema has map entry types; see MessageTable.
    public override bool NeedsRegisteredSchema => _message.FollowsMapEntry();

    public override ISerializer<T> CapturerOf(object schema) => this;

    public override string NameOf(object schema) => _message.FullName;

    public override Task<SchemaDefinition> DefineAsync(object schema, Func<string, SchemaDefinition, Task<RegisteredSchema>> place) =>
        DefineAsync(_message.File, place);

    public override async Task<RecordWriter<T>> OpenAsync(object schema, SchemaDefinition? registered, SchemaRegistryClient registry)
    {
        var indexes = registered is null
            ? _message.Indexes()
            : MessageTable.Of(registered).Find(_message.NameInFile())
                ?? throw new SerializationException($"The latest schema of the subject has no message {_message.NameInFile()}.");
        return new(MessageIndexes.Write(indexes), this);
    }

    public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context)
    {
        data.WriteTo(output);
        return true;
    }

    private static async Task<SchemaDefinition> DefineAsync(FileDescriptor file, Func<string, SchemaDefinition, Task<RegisteredSchema>> place)
    {
        var references = new List<SchemaReference>();
        foreach (var import in file.Dependencies)
        {
            if (s_known.Any(folder => import.Name.StartsWith(folder, StringComparison.Ordinal)))
                continue;
            var registered = await place(import.Name, await DefineAsync(import, place));
            references.Add(new(import.Name, import.Name, registered.Version));
        }
        return new(file.SerializedData.ToBase64(), SchemaType.Protobuf) { References = references };
    }
}

/// <summary>Deserializes Protobuf messages. If the schema is available, also verifies the message type, which the payload does not identify.</summary>
internal sealed class ProtobufReader<T>(MessageTable? messages) : IDeserializer<T>
    where T : class, IMessage<T>, new()
{
    private readonly MessageParser<T> _parser = new(() => new T());
    private readonly string _name = new T().Descriptor.NameInFile();
    private readonly int[] _indexesAfterMap = new T().Descriptor is var type && type.FollowsMapEntry() ? type.Indexes() : [];

    // The expected message indexes for this type.
    private readonly byte[] _prefix = messages?.Find(new T().Descriptor.NameInFile()) is { } indexes ? MessageIndexes.Write(indexes) : [0];

    public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        if (messages?.Find(_name) is not null && data.StartsWith(_prefix))
            return _parser.ParseFrom(data[_prefix.Length..]);
        var indexes = MessageIndexes.Read(ref data);
        if (messages is null)
            return _parser.ParseFrom(data);
        var fallback = IsCountedWithMapEntries(messages, indexes) ? _name : messages.FallbackNameAt(indexes);
        var found = messages.NameAt(indexes) ?? fallback ?? throw new InvalidDataException("the message indexes match no message in the schema");
        if (found == _name)
            return _parser.ParseFrom(data);
        var advice = fallback == _name ? ". If its producer counts map entry types differently, deserialize without a registry" : "";
        throw new InvalidDataException($"the message type is {found}, not {_name}{advice}");
    }

    // Confluent's .NET serializer writes the indexes of its generated class, even if the registered schema has no entry types.
    private bool IsCountedWithMapEntries(MessageTable table, int[] indexes) =>
        table.HasMapSyntax && table.Find(_name) is [var outermost, ..] && outermost == indexes[0] && indexes.AsSpan().SequenceEqual(_indexesAfterMap);
}

internal static class MessageDescriptors
{
    /// <summary>The name without the package: outer messages, then the message.</summary>
    public static string NameInFile(this MessageDescriptor message) =>
        message.ContainingType is { } outer ? $"{outer.NameInFile()}.{message.Name}" : message.Name;

    /// <summary>The message's index path in its file, outermost first.</summary>
    public static int[] Indexes(this MessageDescriptor message) =>
        message.ContainingType is { } outer ? [.. outer.Indexes(), outer.NestedTypes.IndexOf(message)] : [message.File.MessageTypes.IndexOf(message)];

    /// <summary>Whether the entry type of a map field is declared before the message or one of its outer messages.</summary>
    public static bool FollowsMapEntry(this MessageDescriptor message) =>
        message.ContainingType is { } outer
        && (outer.NestedTypes.TakeWhile(nested => nested != message).Any(nested => nested.GetOptions()?.MapEntry == true) || outer.FollowsMapEntry());
}
