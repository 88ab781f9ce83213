using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Serialization;

/// <summary>The default JSON options, and the type metadata of options.</summary>
internal static class JsonTypes
{
    /// <summary>The options of values, and of keys in Streams. Infinity is allowed, because it is the usual initial value of a minimum.</summary>
    public static JsonSerializerOptions Default { get; } =
        new(JsonSerializerDefaults.Web)
        {
            IncludeFields = true,
            NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
        };

    /// <summary>The options of a producer's keys. They reject public fields, because including them would move stored keys to other partitions.</summary>
    public static JsonSerializerOptions Keys { get; } = new(Default) { IncludeFields = false };

    [RequiresUnreferencedCode("Uses reflection-based JSON.")]
    [RequiresDynamicCode("Uses reflection-based JSON.")]
    public static JsonTypeInfo<T> Of<T>(JsonSerializerOptions? options)
    {
        options ??= Default;
        options.MakeReadOnly(populateMissingResolver: true);
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }

    /// <summary>Whether the application built or changed the metadata itself, so that it must be used as it is.</summary>
    public static bool IsHandBuilt(JsonTypeInfo type) =>
        !type.Options.IsReadOnly || !type.Options.TryGetTypeInfo(type.Type, out var resolved) || resolved != type;
}

[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
internal sealed partial class JsonElementContext : JsonSerializerContext;

/// <summary>Writes compact JSON, and rejects a value whose data would be omitted. Thread-safe.</summary>
/// <param name="declared">The metadata that writes only the members of declared types.</param>
/// <param name="values">The metadata for values.</param>
/// <param name="resolveKeys">Returns the metadata for keys; null if that is <paramref name="declared"/>.</param>
internal sealed class JsonSerializer<T>(JsonTypeInfo<T> declared, JsonTypeInfo<T> values, Func<JsonTypeInfo<T>>? resolveKeys = null) : ISerializer<T>
{
    [ThreadStatic]
    private static Utf8JsonWriter? _writer;

    private JsonTypeInfo<T> Keys => field ??= resolveKeys?.Invoke() ?? declared;

    /// <summary>Rejects a type now, instead of at its first value.</summary>
    /// <exception cref="NotSupportedException">The type has data that would not be written.</exception>
    public JsonSerializer<T> Check()
    {
        if (!JsonTypes.IsHandBuilt(declared))
            RoundTripCheck.Require(declared, reads: false);
        return this;
    }

    public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context)
    {
        if (data is null)
            return false;
        var encoder = declared.Options.Encoder;
        var writer = _writer is { } cached && cached.Options.Encoder == encoder ? cached : new Utf8JsonWriter(output, new() { Encoder = encoder });

        // A converter may call another serializer of this type.
        _writer = null;
        writer.Reset(output);
        try
        {
            var valueType = IsHashed(context) ? declared : values;
            JsonSerializer.Serialize(writer, data, context.IsKey ? Keys : valueType);
            return true;
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            throw new SerializationException($"Cannot write {RoundTripCheck.NameOf(typeof(T))} as JSON: {e.Message}", e);
        }
        finally
        {
            writer.Reset(Stream.Null);
            _writer = writer;
        }
    }

    // A foreign-key join in Streams compares the hash of a value with that of its stored copy, which is read back as the declared type.
    private static bool IsHashed(SerializationContext context) => context is { Headers: null, Topic: [.., '-', 'v', 'h'] };
}

/// <summary>Reads JSON in one pass, with the shape that the previous record had. Only if that fails does it try the other shapes. Thread-safe.</summary>
/// <param name="declared">The application's metadata.</param>
/// <param name="isState">Whether the application wrote the data itself, so that a missing member is one that its type has gained since.</param>
internal sealed class JsonDeserializer<T>(JsonTypeInfo<T> declared, bool isState = false) : IDeserializer<T?>
{
    private readonly JsonShape[] _shapes =
        declared.Kind == JsonTypeInfoKind.None || JsonTypes.IsHandBuilt(declared) ? [] : JsonShape.AllOf(declared.Options, isState);

    private JsonTypeInfo<T>? _current;
    private OptionalMembers? _optional;

    /// <summary>Rejects a type now, instead of at its first record.</summary>
    /// <exception cref="NotSupportedException">The type cannot be created, or has data that would not be restored.</exception>
    public JsonDeserializer<T> Check()
    {
        _current ??= FirstType();
        return this;
    }

    public T? Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context)
    {
        if (isNull)
            return default;
        var byteOrderMark = "\uFEFF"u8;
        data = data.StartsWith(byteOrderMark) ? data[byteOrderMark.Length..] : data;
        var value = Read(data, _current ??= FirstType());
        _optional?.RequireAny(data);
        return value;
    }

    private T? Read(ReadOnlySpan<byte> data, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(data, type);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // In another shape than the record's, a constructor can reject its missing arguments with any exception.
            return ReadInAnotherShape(data, type, e);
        }
    }

    private JsonTypeInfo<T> FirstType()
    {
        if (JsonTypes.IsHandBuilt(declared))
            return declared;
        var type = _shapes is [var first, ..] ? (JsonTypeInfo<T>)first.Options.GetTypeInfo(typeof(T)) : declared;
        RoundTripCheck.Require(type, reads: true);
        _optional = isState ? null : OptionalMembers.Of(type);
        return type;
    }

    private T? ReadInAnotherShape(ReadOnlySpan<byte> data, JsonTypeInfo<T> failed, Exception failure)
    {
        List<Exception> errors = [];
        foreach (var shape in _shapes)
        {
            if (shape.TypeOf<T>() is not { } type)
                continue;
            var error = failure;
            try
            {
                if (type != failed)
                {
                    var value = JsonSerializer.Deserialize(data, type);
                    _current = type;
                    return value;
                }
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                error = e;
            }

            if (shape.IsComplete)
                errors.Add(error);
        }

        var cause = JsonShape.MostSpecific(errors) ?? failure;
        if (cause is not (JsonException or NotSupportedException))
            ExceptionDispatchInfo.Throw(cause);
        var remedy = _shapes.Length > 0 && cause is JsonException { InnerException: null } ? $" {JsonShape.Remedy}" : "";
        throw new SerializationException($"Cannot read JSON as {RoundTripCheck.NameOf(typeof(T))}: {cause.Message}{remedy}", cause);
    }
}
