namespace Shop;

// The topic "orders". Every record's key is the order's ID.
public sealed record OrderPlaced(string OrderId, string Product, int Quantity);

// The topic "stock" has two types. The Message-Type header distinguishes them.
public sealed record StockReserved(string OrderId);

public sealed record OutOfStock(string OrderId);

// The topic "confirmations".
public sealed record OrderConfirmed(string OrderId);
