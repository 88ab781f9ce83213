using Barnabas.Client.Consumer;
using Barnabas.Hosting;

namespace Shop.Orders;

/// <summary>
/// Prints the e-mail that a real shop would send. A share group is a queue: the number of partitions does not limit how many calls and instances take part.
/// No transaction can undo an e-mail, so a crash can cause a second one.
/// </summary>
public sealed class Mailer : IRecordHandler<string, OrderConfirmed>
{
    public Task HandleAsync(ConsumeResult<string, OrderConfirmed> record, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"E-mail: we have confirmed your order {record.Value.OrderId}");
}
