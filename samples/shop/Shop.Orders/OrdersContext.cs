using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;

namespace Shop.Orders;

public sealed class OrdersContext(DbContextOptions<OrdersContext> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutbox().AddInbox();
}

public sealed class Order
{
    public required string Id { get; init; }

    public required string Product { get; init; }

    public required int Quantity { get; init; }

    public OrderStatus Status { get; set; }
}

[JsonConverter(typeof(JsonStringEnumConverter<OrderStatus>))]
public enum OrderStatus
{
    Placed,
    Confirmed,
    Rejected,
}
