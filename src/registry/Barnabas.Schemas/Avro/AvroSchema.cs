using System.Text;
using Barnabas.SchemaRegistry;
using Barnabas.SchemaRegistry.Formats;

namespace Barnabas.Schemas.Avro;

/// <summary>An Avro schema. Apache.Avro is not used, because its validation, printing and compatibility verdicts differ from Java's.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private AvroSchema(AvroType root) => Root = root;

    public AvroType Root { get; }

    public override SchemaType Type => SchemaType.Avro;

    public override string CanonicalText => field ??= AvroPrinter.Print(Root, normalize: false, inlineImports: false);

    public override string NormalizedText => field ??= AvroPrinter.Print(Root, normalize: true, inlineImports: false);

    public override string? RecordName => Root.IsNamed ? Root.FullName : null;

    /// <inheritdoc cref="SchemaParser.Parse"/>
    public static AvroSchema Parse(string text, IReadOnlyList<ResolvedReference> references, bool validate)
    {
        var names = new Dictionary<string, AvroType>();
        foreach (var reference in references.DistinctBy(reference => reference.Text))
        {
            try
            {
                new AvroParser(names, validate: false, isImport: true).Parse(reference.Text);
            }
            catch (InvalidSchemaException e)
            {
                throw new InvalidSchemaException($"Invalid reference '{SchemaJson.Abbreviate(reference.Name)}': {e.Message}", e);
            }
        }
        var root = new AvroParser(names, validate, isImport: false).Parse(text);
        if (validate)
            AvroDefaults.Validate(names.Values.Where(type => !type.IsImported));
        return new(root);
    }

    /// <summary>The format <c>resolved</c> inlines the referenced types.</summary>
    /// <exception cref="InvalidSchemaException">The resolved schema is nested too deeply.</exception>
    public override string Format(string format) =>
        format.Equals("resolved", StringComparison.OrdinalIgnoreCase) ? AvroPrinter.Print(Root, normalize: false, inlineImports: true) : CanonicalText;

    public override IReadOnlyList<Incompatibility> CheckCanRead(ParsedSchema writer, bool lenient) =>
        AvroCompatibility.Check(Root, ((AvroSchema)writer).Root, lenient);

    public override string DecodeToJson(ReadOnlyMemory<byte> payload, JsonStyle style) => AvroJsonDecoder.Decode(Root, payload, style);

    public override byte[] EncodeFromJson(string json, JsonStyle style, string? messageName)
    {
        var encoded = AvroJsonEncoder.Encode(Root, SchemaJson.ParseData(Encoding.UTF8.GetBytes(json)), style);
        // Confluent's serializers write top-level bytes without a length.
        return Root.Kind == AvroKind.Bytes ? new AvroReader(encoded).ReadBytes().ToArray() : encoded;
    }
}
