namespace Barnabas.Storage.Simulation;

internal abstract class SimulatedInode;

/// <summary>A simulated file: its visible content, its durable content and the unflushed changes.</summary>
internal sealed class SimulatedFileInode : SimulatedInode
{
    private readonly List<Change> _pending = [];
    private Content _current = new();
    private Content _durable = new();
    private bool _hasLostWrites;

    public long Length => _current.Length;

    public long LastModifiedMs { get; set; }

    public int Read(Span<byte> buffer, long position) => _current.Read(buffer, position);

    /// <summary>Writes the data, padded with zeros to the given length.</summary>
    public void Write(ReadOnlySpan<byte> data, int length, long position)
    {
        var change = new Change(position, data.ToArray(), length);
        change.ApplyTo(_current);
        _pending.Add(change);
    }

    public void SetLength(long length)
    {
        _current.SetLength(length);
        _pending.Add(new Change(length, null, 0));
    }

    public void Flush()
    {
        if (_hasLostWrites)
        {
            // After a failed flush, the kernel treats the lost pages as clean, so only newer changes become durable.
            foreach (var change in _pending)
                change.ApplyTo(_durable);
        }
        else
        {
            _durable = _current.Share();
        }

        _pending.Clear();
    }

    /// <summary>Simulates a failed flush: the changes stay visible but never become durable.</summary>
    public void LoseUnflushed()
    {
        _pending.Clear();
        _hasLostWrites = true;
    }

    /// <summary>Keeps a random subset of the unflushed changes. A write may be torn to any range of its bytes.</summary>
    public void Crash(Random random)
    {
        // Keep none, all, most or a random fraction of the changes.
        var probability = random.Next(4) switch
        {
            0 => 0.0,
            1 => 1.0,
            2 => 0.9,
            _ => random.NextDouble(),
        };
        foreach (var change in _pending)
        {
            if (random.NextDouble() < probability)
                (random.Next(4) == 0 ? change.Tear(random) : change).ApplyTo(_durable);
        }

        _current = _durable.Share();
        _pending.Clear();
        _hasLostWrites = false;
    }

    /// <summary>A zero-padded write, or a length change if the data is null.</summary>
    private readonly record struct Change(long Position, byte[]? Data, long Length)
    {
        public void ApplyTo(Content content)
        {
            if (Data is null)
                content.SetLength(Position);
            else
                content.Write(Data, Position, Length);
        }

        public Change Tear(Random random)
        {
            if (Data is null)
                return this;
            var from = random.Next(3) == 0 ? random.Next(Data.Length + 1) : 0;
            var to = random.Next(from, (int)Length + 1);
            return new Change(Position + from, Data[from..Math.Max(from, Math.Min(to, Data.Length))], to - from);
        }
    }

    /// <summary>Sparse, copy-on-write file content. Blocks of zeros use no memory.</summary>
    private sealed class Content
    {
        private const int BlockBytes = 4096;

        private Block?[] _blocks = [];

        public long Length { get; private set; }

        public int Read(Span<byte> buffer, long position)
        {
            var total = (int)Math.Clamp(Length - position, 0, buffer.Length);
            for (var done = 0; done < total; )
            {
                var (block, at) = Math.DivRem(position + done, BlockBytes);
                var part = buffer.Slice(done, (int)Math.Min(BlockBytes - at, total - done));
                if (_blocks[block] is { } found)
                    found.Bytes.AsSpan((int)at, part.Length).CopyTo(part);
                else
                    part.Clear();
                done += part.Length;
            }

            return total;
        }

        public void Write(ReadOnlySpan<byte> data, long position, long length)
        {
            if (position + length > Length)
                Resize(position + length);
            for (var done = 0; done < data.Length; )
            {
                var (block, at) = Math.DivRem(position + done, BlockBytes);
                var part = data.Slice(done, (int)Math.Min(BlockBytes - at, data.Length - done));
                part.CopyTo(WritableBlock(block).AsSpan((int)at));
                done += part.Length;
            }

            Clear(position + data.Length, position + length);
        }

        public void SetLength(long length)
        {
            if (length < Length)
                Clear(length, Length);
            Resize(length);
        }

        /// <summary>Returns a copy-on-write clone.</summary>
        public Content Share()
        {
            foreach (var block in _blocks)
            {
                if (block is not null)
                    block.IsShared = true;
            }

            return new Content { _blocks = [.. _blocks], Length = Length };
        }

        private void Resize(long length)
        {
            Length = length;
            var blocks = (length + BlockBytes - 1) / BlockBytes;
            if (blocks > _blocks.Length)
                Array.Resize(ref _blocks, (int)blocks);
        }

        private void Clear(long from, long to)
        {
            while (from < to)
            {
                var (block, at) = Math.DivRem(from, BlockBytes);
                var count = Math.Min(BlockBytes - at, to - from);
                if (count == BlockBytes)
                    _blocks[block] = null;
                else if (_blocks[block] is not null)
                    WritableBlock(block).AsSpan((int)at, (int)count).Clear();
                from += count;
            }
        }

        private byte[] WritableBlock(long index)
        {
            var block = _blocks[index];
            if (block is null)
                _blocks[index] = block = new Block(new byte[BlockBytes]);
            else if (block.IsShared)
                _blocks[index] = block = new Block([.. block.Bytes]);
            return block.Bytes;
        }

        private sealed class Block(byte[] bytes)
        {
            public byte[] Bytes => bytes;

            public bool IsShared { get; set; }
        }
    }
}

/// <summary>A simulated directory: its visible entries, its durable entries and the unflushed changes.</summary>
internal sealed class SimulatedDirectoryInode : SimulatedInode
{
    private readonly List<(string? Remove, string? Add, SimulatedInode? Inode)> _pending = [];
    private SortedDictionary<string, SimulatedInode> _durable = new(StringComparer.Ordinal);

    public SortedDictionary<string, SimulatedInode> Entries { get; private set; } = new(StringComparer.Ordinal);

    public void Add(string name, SimulatedInode inode) => Change(null, name, inode);

    public void Remove(string name) => Change(name, null, null);

    /// <summary>Renames an entry atomically: after a crash the inode has either the old or the new name.</summary>
    public void Rename(string from, string to) => Change(from, to, Entries[from]);

    public void Flush()
    {
        _durable = new SortedDictionary<string, SimulatedInode>(Entries, StringComparer.Ordinal);
        _pending.Clear();
    }

    public void Crash(Random random)
    {
        Entries = new SortedDictionary<string, SimulatedInode>(_durable, StringComparer.Ordinal);
        var probability = random.Next(3) switch
        {
            0 => 0.0,
            1 => 1.0,
            _ => random.NextDouble(),
        };
        foreach (var (remove, add, inode) in _pending)
        {
            if (random.NextDouble() < probability)
                Apply(remove, add, inode);
        }

        Flush();
        foreach (var entry in Entries.Values)
        {
            if (entry is SimulatedDirectoryInode directory)
                directory.Crash(random);
            else
                ((SimulatedFileInode)entry).Crash(random);
        }
    }

    private void Change(string? remove, string? add, SimulatedInode? inode)
    {
        Apply(remove, add, inode);
        _pending.Add((remove, add, inode));
    }

    private void Apply(string? remove, string? add, SimulatedInode? inode)
    {
        // If the source of a rename never became durable, the old name may be missing or refer to another file.
        if (remove is not null && (inode is null || (Entries.TryGetValue(remove, out var old) && ReferenceEquals(old, inode))))
            Entries.Remove(remove);
        if (add is not null)
            Entries[add] = inode!;
    }
}
