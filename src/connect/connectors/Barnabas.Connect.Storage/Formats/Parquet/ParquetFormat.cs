using Barnabas.Connect.Storage.Buffering;
using Barnabas.Connect.Storage.Schemas;
using Barnabas.Connect.Storage.Thrift;

namespace Barnabas.Connect.Storage.Formats.Parquet;

/// <summary>
/// Writes Parquet one row group at a time, so that its memory use does not depend on the size of a file. It has its own encoder, because Parquet.Net has no
/// dictionaries for numbers, which make up most of a sensor reading.
/// </summary>
internal sealed class ParquetFormat(SchemaOptions schemas, string codec, bool namesCodec) : TypedFormat(schemas, isParquet: true)
{
    private const int MaxRowGroupBytes = 8 << 20;
    private const int MaxRowGroupCells = 4 << 20;

    private readonly (ParquetCodec Codec, string Suffix) _codec = codec switch
    {
        "snappy" => (ParquetCodec.Snappy, ".snappy"),
        "gzip" => (ParquetCodec.Gzip, ".gz"),
        "zstd" => (ParquetCodec.Zstd, ".zstd"),
        _ => (ParquetCodec.None, ""),
    };

    public override string Extension => (namesCodec ? _codec.Suffix : "") + ".parquet";

    // A row group is held as columns, which grow by doubling, and as a page and its compressed form.
    public override long EstimateWriteBytes(long rowBytes) => 4 * Math.Min(rowBytes, MaxRowGroupBytes);

    public override void Write(OutputFile file, Stream output, CancellationToken cancellationToken)
    {
        var shredder = new ParquetShredder(file.Schema!.Current, file.Schema.Types);
        using var pages = new PageWriter(output, _codec.Codec);
        List<ThriftStruct> groups = [];
        var (bytes, rows, totalRows) = (0, 0L, 0L);
        foreach (var chunk in file.Rows.ReadChunks())
        {
            for (var position = 0; position < chunk.Length; )
            {
                var reader = new RowReader(chunk.Span[position..]);
                shredder.AddRow(ref reader);
                (position, bytes, rows) = (position + reader.Position, bytes + reader.Position, rows + 1);
                if (shredder.CellCount >= MaxRowGroupCells || bytes >= MaxRowGroupBytes)
                    WriteRowGroup();
            }
        }
        if (rows > 0)
            WriteRowGroup();
        var orders = shredder.Columns.Select(_ => new ThriftStruct { [1] = new ThriftStruct() });
        pages.WriteFooter(
            new()
            {
                [1] = 1,
                [2] = ThriftList.Of(shredder.Elements),
                [3] = totalRows,
                [4] = ThriftList.Of(groups),
                // Without the release, so that rewritten records produce an identical file.
                [6] = "barnabas version 1.0.0 (build 0)",
                [7] = ThriftList.Of(orders),
            }
        );

        void WriteRowGroup()
        {
            cancellationToken.ThrowIfCancellationRequested();
            var start = pages.UncompressedPosition;
            var chunks = ThriftList.Of(shredder.Columns.Select(column => column.WriteChunk(pages)));
            groups.Add(
                new()
                {
                    [1] = chunks,
                    [2] = pages.UncompressedPosition - start,
                    [3] = rows,
                }
            );
            (totalRows, bytes, rows, shredder.CellCount) = (totalRows + rows, 0, 0, 0);
        }
    }
}
