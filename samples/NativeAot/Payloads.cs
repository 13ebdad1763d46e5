using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Entities;
using Waverless.Functions;

namespace NativeAot;

/// <summary>Order as sent by a customer.</summary>
internal sealed record OrderRequest(int Id, string Item, int Count);

/// <summary>Order as stored and returned.</summary>
[Entity("order_{Id}")]
internal sealed partial record Order(int Id, [property: Index] string Item, decimal Amount);

/// <summary>Customer as stored today.</summary>
[Entity("customer_{Id}")]
internal sealed partial record Customer(int Id, [property: Index] string City, string Street)
{
    public static EntityMigration<Customer> Migration { get; } =
        EntityMigration.From(
            (CustomerV1 old) =>
                new Customer(old.Id, old.Address.Split(", ")[0], old.Address.Split(", ")[1])
        );
}

/// <summary>Customer as stored by an earlier version of the program.</summary>
[Entity("customer_{Id}")]
internal sealed partial record CustomerV1(int Id, string Address);

/// <summary>Request of a customer. The history does not contain the card.</summary>
internal sealed record Payment([Range(1, 1000)] decimal Amount, [Sensitive] string Card);

/// <summary>
/// Source-generated JSON serialization. Native AOT does not support reflection for it.
/// </summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(OrderRequest))]
[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(Customer))]
[JsonSerializable(typeof(Payment))]
[JsonSerializable(typeof(int))]
internal sealed partial class PayloadJson : JsonSerializerContext;
