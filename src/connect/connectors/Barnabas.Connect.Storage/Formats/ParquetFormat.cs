using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Schemas;
using Parquet;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>Writes Parquet one row group at a time, so that its memory use does not depend on the size of a file.</summary>
internal sealed class ParquetFormat(SchemaOptions schemas, string codec, bool namesCodec) : TypedFormat(schemas, isParquet: true)
{
    private const int MaxRowGroupBytes = 8 << 20;
    private const int MaxRowGroupCells = 512 << 10;

    private readonly (CompressionMethod Method, string Suffix) _codec = codec switch
    {
        "snappy" => (CompressionMethod.Snappy, ".snappy"),
        "gzip" => (CompressionMethod.Gzip, ".gz"),
        "zstd" => (CompressionMethod.Zstd, ".zstd"),
        _ => (CompressionMethod.None, ""),
    };

    // Reused by consecutive files of the same schema.
    private ParquetShredder? _shredder;

    public override string Extension => (namesCodec ? _codec.Suffix : "") + ".parquet";

    public override async Task WriteAsync(OutputFile file, Stream output, CancellationToken cancellationToken)
    {
        var schema = file.Schema!.Current;
        var shredder = schema.Equals(_shredder?.Source) ? _shredder! : new ParquetShredder(schema);

        // A failure leaves rows in the shredder.
        _shredder = null;
        var options = new ParquetOptions
        {
            CompressionMethod = _codec.Method,
            MaximumSmallPoolFreeBytes = 4 << 20,
            MaximumLargePoolFreeBytes = 8 << 20,
        };
        await using (var writer = await ParquetWriter.CreateAsync(shredder.Schema, output, options, cancellationToken: cancellationToken))
        {
            var bytes = 0;
            foreach (var chunk in file.Rows.ReadChunks())
            {
                for (var position = 0; position < chunk.Length; )
                {
                    var reader = new RowReader(chunk.Span[position..]);
                    shredder.AddRow(ref reader);
                    position += reader.Position;
                    bytes += reader.Position;
                    if (shredder.CellCount < MaxRowGroupCells && bytes < MaxRowGroupBytes)
                        continue;
                    await shredder.WriteRowGroupAsync(writer, cancellationToken);
                    bytes = 0;
                }
            }

            if (bytes > 0)
                await shredder.WriteRowGroupAsync(writer, cancellationToken);
        }

        _shredder = shredder;
    }
}
