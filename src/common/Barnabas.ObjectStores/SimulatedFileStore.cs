namespace Barnabas.ObjectStores;

/// <summary>
/// A view of shared in-memory files, for simulations. Its hook runs before and after each operation, and can fail or suspend the caller there. Not thread-safe.
/// </summary>
internal class SimulatedFileStore(SortedDictionary<string, byte[]>? shared = null) : IFileStore
{
    public SortedDictionary<string, byte[]> Files { get; } = shared ?? new(StringComparer.Ordinal);

    public Func<Task> Step { get; set; } = () => Task.CompletedTask;

    /// <summary>The targets that another writer has locked.</summary>
    public HashSet<string> Reserved { get; init; } = [];

    public Task<IReadOnlyList<StoreEntry>> ListAsync(string directory, CancellationToken cancellationToken) =>
        RunAsync<IReadOnlyList<StoreEntry>>(() =>
            [
                .. Files
                    .Keys.Where(path => path.StartsWith(directory + "/", StringComparison.Ordinal))
                    .Select(path => path[(directory.Length + 1)..].Split('/'))
                    .Select(parts => new StoreEntry(parts[0], parts.Length > 1))
                    .Distinct(),
            ]
        );

    public Task<byte[]?> ReadAsync(string path, CancellationToken cancellationToken) => RunAsync(() => Files.GetValueOrDefault(path));

    public Task<byte[]?> ReadRangeAsync(string path, long offset, int count, CancellationToken cancellationToken) =>
        RunAsync(() => Files.GetValueOrDefault(path)?.AsSpan((int)offset, count).ToArray());

    public Task<long?> SizeAsync(string path, CancellationToken cancellationToken) => RunAsync(() => Files.GetValueOrDefault(path)?.LongLength);

    public async Task WriteAsync(string path, Stream content, CancellationToken cancellationToken)
    {
        var bytes = new byte[content.Length];
        content.ReadExactly(bytes);
        if (!await RunAsync(() => Files.TryAdd(path, bytes[..(bytes.Length / 2)])))
            throw new InvalidOperationException($"{path} was written twice");
        await RunAsync(() => Files.ContainsKey(path) ? Files[path] = bytes : null);
    }

    public Task<bool> TryCreateAsync(string path, byte[] content, CancellationToken cancellationToken) => RunAsync(() => Files.TryAdd(path, content));

    // Like S3: a copy, and then a delete.
    public async Task MoveAsync(string source, string target, CancellationToken cancellationToken)
    {
        if (await RunAsync(() => Files.TryGetValue(source, out var content) ? Files[target] = content : null) is not null)
            await DeleteAsync(source, cancellationToken);
    }

    public async Task<bool> TryMoveAsync(string source, string target, string reservation, CancellationToken cancellationToken)
    {
        if (!await RunAsync(() => !Files.TryGetValue(source, out var content) || (!Reserved.Contains(target) && Files.TryAdd(target, content))))
            return false;
        await DeleteAsync(source, cancellationToken);
        return true;
    }

    public virtual Task DeleteAsync(string path, CancellationToken cancellationToken) => RunAsync(() => Files.Remove(path));

    public void Dispose() { }

    protected async Task<T> RunAsync<T>(Func<T> operation)
    {
        await Step();
        var result = operation();
        await Step();
        return result;
    }
}
