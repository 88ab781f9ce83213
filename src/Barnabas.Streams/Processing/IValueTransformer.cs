namespace Barnabas.Streams.Processing;

/// <summary>
/// Makes the rows of a table out of another one's, with what it keeps in stores. One for each task, on the thread of that task; where the rows are kept
/// nowhere, another one for each node that looks them up.
/// </summary>
/// <typeparam name="TKey">The keys.</typeparam>
/// <typeparam name="TValueIn">The values of the rows that it takes.</typeparam>
/// <typeparam name="TValueOut">The values of the rows that it makes.</typeparam>
public interface IValueTransformer<TKey, TValueIn, TValueOut>
{
    /// <summary>Called once, before the first row.</summary>
    void Open(ITaskContext context)
    {
    }

    /// <summary>Makes a row; null for none. It is called for a row that has gone too, which has no value, and for one that is looked up again.</summary>
    TValueOut Transform(in FixedKeyRecord<TKey, TValueIn> row);

    /// <summary>Called once, behind the last row.</summary>
    void Close()
    {
    }
}
