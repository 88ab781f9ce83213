using Barnabas.Client.Producer;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.EntityFrameworkCore;

/// <summary>
/// Adds records to a database context, so that they are stored by its next <c>SaveChanges</c> and sent only if that transaction commits. A scoped service; not
/// thread-safe.
/// </summary>
/// <typeparam name="TContext">The context whose model has the outbox tables.</typeparam>
public interface IOutbox<in TContext>
    where TContext : DbContext
{
    /// <summary>Runs the producer middleware, serializes the record and adds it to the scope's context. Does not save the context.</summary>
    /// <exception cref="Barnabas.Protocol.KafkaException">The record is larger than <c>max.request.size</c>, or its topic name is invalid.</exception>
    /// <exception cref="Barnabas.Client.Serialization.SerializationException">Serialization failed.</exception>
    Task AddAsync<TKey, TValue>(ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default);

    /// <summary>Adds a record to the given context, such as one from an <see cref="IDbContextFactory{TContext}"/>. Does not save the context.</summary>
    /// <inheritdoc cref="AddAsync{TKey, TValue}(ProducerRecord{TKey, TValue}, CancellationToken)"/>
    Task AddAsync<TKey, TValue>(TContext context, ProducerRecord<TKey, TValue> record, CancellationToken cancellationToken = default);
}
