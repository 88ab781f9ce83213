using System.Data.Common;
using Barnabas.EntityFrameworkCore;
using Barnabas.Hosting;
using Microsoft.EntityFrameworkCore;
using Shop;
using Shop.Inventory;

var builder = WebApplication.CreateBuilder(args);
builder.AddDatabase<InventoryContext>();
builder
    .AddBarnabasClient("kafka")
    .UseHandlerMiddleware<LoggingMiddleware>()
    .AddMessageType<StockReserved>()
    .AddMessageType<OutOfStock>()
    .AddOutbox<InventoryContext>(builder.Configuration.GetSection("Outbox").Get<OutboxOptions>())
    .AddInbox<InventoryContext>("orders")
    .AddHandler<ReserveStock, string, OrderPlaced>(
        "orders",
        // An order that fails waits in a retry topic, so that it does not delay the other orders.
        new HandlerOptions
        {
            RetryDelays = [TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(1)],
            DeadLetterTopic = "orders-failed",
            // If the database is down, every order would fail, so the handler waits instead.
            IsOutage = error => error is DbException { IsTransient: true },
        }
    );

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapPut("/products/{id}", AddProductAsync);
app.MapGet("/products", (InventoryContext db) => db.Products.ToListAsync());
await app.CreateDatabaseAsync<InventoryContext>();
await app.RunAsync();

static async Task<IResult> AddProductAsync(string id, int stock, InventoryContext db)
{
    if (await db.Products.AnyAsync(product => product.Id == id))
        return Results.Conflict("The product already exists.");
    var product = db.Products.Add(new Product { Id = id, Stock = stock });
    await db.SaveChangesAsync();
    return Results.Ok(product.Entity);
}
