using System.Buffers;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;
using Barnabas.Schemas;
using Barnabas.Schemas.Avro;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>Converts to and from Avro, with the schemas in a schema registry.</summary>
internal sealed class AvroConverter() : RegistryConverter(SchemaRegistry.SchemaType.Avro, Definition)
{
    public static ConfigDef Definition { get; } =
        ConverterKeys
            .Common()
            .Flag("connect.meta.data", true, "Whether Avro schemas carry Connect's names, versions, parameters and small integer types.")
            .Flag("enhanced.avro.schema.support", false, "Whether to preserve enums, and the namespaces of union branches.")
            .Flag("scrub.invalid.names", false, "Whether to replace the characters that Avro does not allow in names.")
            .Unsupported("allow.optional.map.keys", "false")
            .Unsupported("avro.use.logical.type.converters", "false")
            .Unsupported("discard.type.doc.default", "false")
            .Unsupported("flatten.singleton.unions", "false")
            .Unsupported("generalized.sum.type.support", "false")
            .Unsupported("specific.avro.reader", "false");

    private ConfluentDialect Dialect => CreateDialect(ColumnDetails.All);

    private ConfluentDialect CreateDialect(ColumnDetails details) =>
        new()
        {
            Details = details,
            HasMetadata = Settings.GetBoolean("connect.meta.data"),
            IsEnhanced = Settings.GetBoolean("enhanced.avro.schema.support"),
            ScrubsNames = Settings.GetBoolean("scrub.invalid.names"),
        };

    protected override string DeriveSchema(Schema? schema, Derivation derivation) =>
        schema is null ? SchemalessAvro.SchemaText : ConnectToAvroSchema.Translate(schema, CreateDialect(derivation.Details));

    protected override Schema? ConnectSchemaOf(ParsedSchema schema) =>
        ((AvroSchema)schema).Root is var root && !SchemalessAvro.Matches(root) ? AvroToConnectSchema.Translate(root, null, Dialect) : null;

    protected override PayloadWriter CreateWriter(Schema? schema, ParsedSchema target)
    {
        var root = ((AvroSchema)target).Root;
        var write =
            schema is not null ? new AvroValueWriters(schema, Dialect, ReplacesNullWithDefault, IgnoresUndeclared).Create(root)
            : SchemalessAvro.Matches(root) ? SchemalessAvro.Write
            : throw new DataException($"A value without a Connect schema cannot be written as {root.FullName}.");
        var writer = new AvroWriter();
        return (value, output) =>
        {
            writer.Truncate(0);
            write(writer, value);
            // Confluent's wire format omits the length of top-level bytes.
            output.Write(root.Kind == AvroKind.Bytes ? new AvroReader(writer.WrittenSpan).ReadBytes() : writer.WrittenSpan);
        };
    }

    protected override PayloadReader CreateReader(ParsedSchema schema, int? version)
    {
        var root = ((AvroSchema)schema).Root;
        if (SchemalessAvro.Matches(root))
            return payload => new(null, SchemalessAvro.Read(payload.Span));
        var connect = AvroToConnectSchema.Translate(root, version, Dialect);
        if (root.Kind == AvroKind.Bytes)
            return payload => new(connect, AvroValueReader.FromBytes(payload.Span, connect));
        var replacesNull = ReplacesNullWithDefault;
        return payload => new(connect, AvroValueReader.Read(payload.Span, root, connect, replacesNull));
    }
}
