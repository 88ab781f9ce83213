using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Storage.Commits;
using Barnabas.Connect.Storage.Stores;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Schemas;

/// <summary>Returns whether the connector has stored offsets for the dataset in a directory. If so, its other tasks may be using the schema.</summary>
internal delegate Task<bool> DatasetUseCheck(string dataDirectory, CancellationToken cancellationToken);

/// <summary>
/// The inferred schema of a dataset. A new column is stored by compare-and-swap before any row uses it, so that all tasks agree on its type,
/// also after a restart. Not thread-safe.
/// </summary>
internal sealed class InferredSchema(IFileStore store, string directory, string dataDirectory) : RowSchema
{
    // Follows the schema once a file has been published with it. Before that, an empty dataset only means that the rows are still buffered.
    private const string PublishedMark = "\npublished";

    // Replaces a schema whose dataset was deleted.
    private const string Discarded = "discarded";

    private readonly VersionedFile _file = new(store, directory);
    private bool _isMarked;

    /// <summary>The schema as last read or written; null until a record has had a typed field.</summary>
    public Schema? Known { get; private set; }

    public override Schema Current => Known!;

    /// <summary>Adds the new fields of a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="check">Throws if the value does not fit a schema, so that a bad record leaves no columns behind.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="DataException">The value does not fit.</exception>
    public async Task ExtendAsync(object value, Action<Schema> check, CancellationToken cancellationToken)
    {
        while (Known is null || !ReferenceEquals(SchemaInference.Extend(Known, value), Known))
        {
            var (version, text) = await ReadAsync(cancellationToken);
            if (text is not null)
                Adopt(IsPublished(text) ? text[..^PublishedMark.Length] : text);
            var extended = SchemaInference.Extend(Known, value)
                ?? throw new DataException(
                    "Cannot infer a schema: no field of this record or of an earlier record has a value that reveals its type. Set value.schema."
                );
            if (ReferenceEquals(extended, Known))
                return;
            check(extended);
            if (await TryWriteAsync(version + 1, ColumnSchemas.ToJson(extended) + (IsPublished(text) ? PublishedMark : ""), cancellationToken))
                Known = extended;
        }
    }

    /// <summary>Records that the dataset has a file with this schema.</summary>
    public async Task MarkPublishedAsync(CancellationToken cancellationToken)
    {
        while (!_isMarked)
        {
            var (version, text) = await ReadAsync(cancellationToken);
            _isMarked = text is null || IsPublished(text) || await TryWriteAsync(version + 1, text + PublishedMark, cancellationToken);
        }
    }

    /// <summary>
    /// Discards the stored schema if it is not in use and all the files that its dataset once had are deleted. If another task changes the schema first, that
    /// change is kept.
    /// </summary>
    public async Task DiscardIfDatasetDeletedAsync(DatasetUseCheck isInUse, CancellationToken cancellationToken)
    {
        var (version, text) = await ReadAsync(cancellationToken);
        if (text is null || !IsPublished(text) || await store.HasFilesAsync(dataDirectory, cancellationToken))
            return;

        // A schema that stays loses its mark. Otherwise a task that rewinds the last log with offsets would discard it while this task buffers rows.
        await TryWriteAsync(version + 1, await isInUse(dataDirectory, cancellationToken) ? text[..^PublishedMark.Length] : Discarded, cancellationToken);
    }

    /// <summary>Returns the error with instructions for replacing the schema.</summary>
    public DataException WithAdvice(DataException error)
    {
        var failure = new DataException(
            $"{error.Message} To replace the inferred schema, set value.schema, or stop the connector and delete {directory}.",
            error
        );
        if (error.Field is { } field)
            failure.PrependField(field);
        return failure;
    }

    // Whether rows that were encoded with one schema can be read with another.
    private static bool IsPrefix(Schema older, Schema newer) =>
        older.Kind() == newer.Kind()
        && older.Type switch
        {
            SchemaType.Array => IsPrefix(older.ValueSchema!, newer.ValueSchema!),
            SchemaType.Struct => older.Fields.Count <= newer.Fields.Count
                && older.Fields.Zip(newer.Fields).All(pair => pair.First.Name == pair.Second.Name && IsPrefix(pair.First.Schema, pair.Second.Schema)),
            _ => true,
        };

    private static bool IsPublished(string? text) => text?.EndsWith(PublishedMark, StringComparison.Ordinal) == true;

    private async Task<(long Version, string? Text)> ReadAsync(CancellationToken cancellationToken)
    {
        var (version, content) = await _file.ReadAsync(cancellationToken);
        return (version, content is not null && Encoding.UTF8.GetString(content) is not Discarded and var text ? text : null);
    }

    private Task<bool> TryWriteAsync(long version, string text, CancellationToken token) => _file.TryWriteAsync(version, Encoding.UTF8.GetBytes(text), token);

    // These failures are not DataExceptions, because the record is not at fault.
    private void Adopt(string json)
    {
        Schema stored;
        try
        {
            stored = ColumnSchemas.Parse(json);
        }
        catch (DataException error)
        {
            throw new ConnectException($"The inferred schema in {directory} is damaged: {error.Message} Restore it, delete it, or set value.schema.", error);
        }

        if (Known is not null && !IsPrefix(Known, stored))
            throw new ConnectException($"The inferred schema in {directory} was replaced while the task was running. Restart the task.");
        Known = stored;
    }
}
