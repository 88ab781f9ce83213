using Barnabas.Client.Producer;
using Barnabas.EntityFrameworkCore;
using Shop;
using Shop.Orders;

var builder = WebApplication.CreateBuilder(args);
builder.AddDatabase<OrdersContext>();
builder
    .AddBarnabasClient("kafka")
    .UseHandlerMiddleware<LoggingMiddleware>()
    .AddOutbox<OrdersContext>(builder.Configuration.GetSection("Outbox").Get<OutboxOptions>())
    .AddInbox<OrdersContext>("stock")
    .AddHandlersByType<string>("stock", types => types.On<StockReserved, ConfirmOrder>().On<OutOfStock, RejectOrder>())
    .AddShareHandler<Mailer, string, OrderConfirmed>("confirmations", new() { Concurrency = 10 }, consumer => consumer with { GroupId = "mailer" });

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapPut("/orders/{id}", PlaceOrderAsync);
app.MapGet("/orders/{id}", async (string id, OrdersContext db) => await db.Orders.FindAsync(id) is { } order ? Results.Ok(order) : Results.NotFound());
await app.CreateDatabaseAsync<OrdersContext>();
await app.RunAsync();

// The caller chooses the ID, so that it can repeat a request whose response was lost.
static async Task<IResult> PlaceOrderAsync(string id, string product, int quantity, string card, OrdersContext db, IOutbox<OrdersContext> outbox)
{
    if (quantity < 1)
        return Results.BadRequest("The quantity must be positive.");
    if (await db.Orders.FindAsync(id) is { } existing)
        return Results.Ok(existing);

    await using var transaction = await db.Database.BeginTransactionAsync();
    var order = new Order
    {
        Id = id,
        Product = product,
        Quantity = quantity,
    };
    db.Orders.Add(order);
    await outbox.AddAsync(new ProducerRecord<string, OrderPlaced>("orders", id, new(id, product, quantity)));
    await db.SaveChangesAsync();

    // If the payment fails, the transaction is rolled back: the order is not stored, and its record is never sent.
    if (card == "declined")
        return Results.Json("The card was declined.", statusCode: StatusCodes.Status402PaymentRequired);
    await transaction.CommitAsync();
    return Results.Accepted($"/orders/{Uri.EscapeDataString(id)}", order);
}
