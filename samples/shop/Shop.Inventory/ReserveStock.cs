using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.EntityFrameworkCore;
using Barnabas.Hosting;
using Microsoft.EntityFrameworkCore;

namespace Shop.Inventory;

/// <summary>
/// Reduces the stock, which must not happen twice for one order. The inbox ensures that: it commits the record's message ID together with the new stock and the
/// reply, and skips a record whose ID it already has.
/// </summary>
public sealed class ReserveStock(InventoryContext db, IOutbox<InventoryContext> outbox) : IRecordHandler<string, OrderPlaced>
{
    public async Task HandleAsync(ConsumeResult<string, OrderPlaced> record, CancellationToken cancellationToken)
    {
        var (orderId, productId, quantity) = record.Value;
        var products = db.Products.Where(product => product.Id == productId);
        if (!await products.AnyAsync(cancellationToken))
            throw new InvalidOperationException($"The product {productId} is not in the inventory.");

        var reserved = await products
            .Where(product => product.Stock >= quantity)
            .ExecuteUpdateAsync(update => update.SetProperty(product => product.Stock, product => product.Stock - quantity), cancellationToken);
        if (reserved == 1)
            await outbox.AddAsync(new ProducerRecord<string, StockReserved>("stock", orderId, new(orderId)), cancellationToken);
        else
            await outbox.AddAsync(new ProducerRecord<string, OutOfStock>("stock", orderId, new(orderId)), cancellationToken);
    }
}
