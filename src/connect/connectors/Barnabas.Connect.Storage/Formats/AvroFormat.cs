using Avro.File;
using Avro.Generic;
using Avro.IO;
using Barnabas.Connect.Converters.AvroMapping;
using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Schemas;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>Writes Avro object container files.</summary>
internal sealed class AvroFormat(SchemaOptions schemas, string codec) : TypedFormat(schemas, isParquet: false)
{
    private RowWriter? _rows;

    public override string Extension => ".avro";

    public override void Write(OutputFile file, Stream output, CancellationToken cancellationToken)
    {
        var schema = file.Schema!.Current;
        var isInferred = file.Schema is InferredSchema;
        var rows = _rows = schema.Equals(_rows?.Source) && _rows!.IsInferred == isInferred ? _rows : new RowWriter(schema, isInferred);
        var compression = codec == "snappy" ? new AvroSnappyCodec() : Codec.CreateCodec(codec == "deflate" ? Codec.Type.Deflate : Codec.Type.Null);
        using var writer = DataFileWriter<ReadOnlyMemory<byte>>.OpenWriter(rows, output, compression, leaveOpen: true);
        foreach (var chunk in file.Rows.ReadChunks())
        {
            cancellationToken.ThrowIfCancellationRequested();
            for (var position = 0; position < chunk.Length; position += rows.LastRowLength)
                writer.Append(chunk[position..]);
        }
    }

    // The file writer needs only the text. The library's parser would reformat defaults that resemble dates, and rejects deeply nested schemas.
    private sealed class SchemaText(string json) : Avro.Schema(Avro.Schema.Type.Record, null)
    {
        public override string Name => "text";

        public override string ToString() => json;
    }

    // Transcodes the first row of a chunk.
    private sealed class RowWriter(Schema source, bool isInferred) : DatumWriter<ReadOnlyMemory<byte>>
    {
        private readonly AvroDefaults _defaults = AvroSchemas.CreateDefaults();
        private byte[] _scratch = new byte[256];

        public Schema Source => source;

        public bool IsInferred => isInferred;

        public Avro.Schema Schema => field ??= new SchemaText(AvroSchemas.ToJson(source, isInferred, _defaults));

        public int LastRowLength { get; private set; }

        public void Write(ReadOnlyMemory<byte> datum, Encoder encoder)
        {
            var reader = new RowReader(datum.Span);
            CopyRequired(source, ref reader, encoder);
            LastRowLength = reader.Position;
        }

        private void Copy(Schema schema, ref RowReader reader, Encoder encoder)
        {
            var isPresent = !schema.IsOptional || reader.ReadFlag();
            if (schema.IsOptional)
                encoder.WriteUnionIndex(isPresent ? 1 - _defaults.NullBranchOf(schema) : _defaults.NullBranchOf(schema));
            if (isPresent)
                CopyRequired(schema, ref reader, encoder);
        }

        private void CopyRequired(Schema schema, ref RowReader reader, Encoder encoder)
        {
            switch (schema.Type)
            {
                case SchemaType.Boolean:
                    encoder.WriteBoolean(reader.ReadFlag());
                    break;
                case SchemaType.Float32:
                    CopyFixed(reader.ReadFixed(sizeof(float)), encoder);
                    break;
                case SchemaType.Float64:
                    CopyFixed(reader.ReadFixed(sizeof(double)), encoder);
                    break;
                case SchemaType.String or SchemaType.Bytes:
                    var bytes = reader.ReadBytes();
                    encoder.WriteLong(bytes.Length);
                    CopyFixed(bytes, encoder);
                    break;
                case SchemaType.Struct:
                    var present = reader.ReadLong();
                    for (var i = 0; i < schema.Fields.Count; i++)
                    {
                        if (i < present)
                            Copy(schema.Fields[i].Schema, ref reader, encoder);
                        else
                            encoder.WriteUnionIndex(_defaults.NullBranchOf(schema.Fields[i].Schema));
                    }

                    break;

                // An Avro map and an array of key-value records have the same encoding.
                case SchemaType.Array
                or SchemaType.Map:
                    var count = reader.ReadLong();
                    if (count > 0)
                        encoder.WriteLong(count);
                    for (var i = 0; i < count; i++)
                    {
                        if (schema.Type == SchemaType.Map)
                            CopyRequired(schema.KeySchema!, ref reader, encoder);
                        Copy(schema.ValueSchema!, ref reader, encoder);
                    }

                    encoder.WriteLong(0);
                    break;
                default:
                    encoder.WriteLong(reader.ReadLong());
                    break;
            }
        }

        private void CopyFixed(ReadOnlySpan<byte> bytes, Encoder encoder)
        {
            if (bytes.Length > _scratch.Length)
                _scratch = new byte[bytes.Length * 2];
            bytes.CopyTo(_scratch);
            encoder.WriteFixed(_scratch, 0, bytes.Length);
        }
    }
}
