using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.EntityFrameworkCore;
using Barnabas.Hosting;
using Microsoft.EntityFrameworkCore;

namespace Shop.Orders;

// The inbox runs these two handlers in a transaction, and saves their changes.
public sealed class ConfirmOrder(OrdersContext db, IOutbox<OrdersContext> outbox) : IRecordHandler<string, StockReserved>
{
    public async Task HandleAsync(ConsumeResult<string, StockReserved> record, CancellationToken cancellationToken)
    {
        var order = await db.Orders.SingleAsync(order => order.Id == record.Value.OrderId, cancellationToken);
        order.Status = OrderStatus.Confirmed;
        await outbox.AddAsync(new ProducerRecord<string, OrderConfirmed>("confirmations", order.Id, new(order.Id)), cancellationToken);
    }
}

public sealed class RejectOrder(OrdersContext db) : IRecordHandler<string, OutOfStock>
{
    public async Task HandleAsync(ConsumeResult<string, OutOfStock> record, CancellationToken cancellationToken)
    {
        var order = await db.Orders.SingleAsync(order => order.Id == record.Value.OrderId, cancellationToken);
        order.Status = OrderStatus.Rejected;
    }
}
