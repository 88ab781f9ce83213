using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Schemas;

namespace Barnabas.Connect.Storage.Buffering;

/// <summary>The records that share a directory and a schema, and will become one file.</summary>
internal sealed class OutputFile(string directory, RowSchema? schema, long firstOffset, RowBuffer rows)
{
    public string Directory => directory;

    /// <summary>The file's schema, or null if the format has no schema.</summary>
    public RowSchema? Schema => schema;

    public long FirstOffset => firstOffset;

    public long LastOffset { get; set; }

    public RowBuffer Rows => rows;

    /// <summary>Set when the file has been uploaded.</summary>
    public StagedFile? Staged { get; set; }
}

/// <summary>The open files of one Kafka partition, which are committed together. Not thread-safe.</summary>
internal sealed class FileBatch(long firstOffset, string spillDirectory, BufferUsage usage) : IDisposable
{
    private readonly Dictionary<(string Directory, RowSchema? Schema), OutputFile> _files = [];
    private readonly SpillFile _spill = new(spillDirectory);
    private OutputFile? _last;

    public long FirstOffset => firstOffset;

    public int RecordCount { get; private set; }

    public IReadOnlyCollection<OutputFile> Files => _files.Values;

    public void Add(string directory, RowSchema? schema, long offset, ReadOnlySpan<byte> row)
    {
        var file = _last;
        if ((file is null || file.Directory != directory || !Equals(file.Schema, schema)) && !_files.TryGetValue((directory, schema), out file))
        {
            _files[(directory, schema)] = file = new OutputFile(directory, schema, offset, new RowBuffer(_spill, usage));
            usage.Files++;
        }

        file.Rows.Append(row);
        file.LastOffset = offset;
        _last = file;
        RecordCount++;
    }

    public void Spill()
    {
        foreach (var file in _files.Values)
            file.Rows.Spill();
    }

    public void Dispose()
    {
        foreach (var file in _files.Values)
            file.Rows.Release();
        usage.Files -= _files.Count;
        _files.Clear();
        _spill.Dispose();
    }
}
