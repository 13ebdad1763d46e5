using System.Text.Json.Serialization;
using Waverless.Entities;

namespace Tenants;

[Entity("invoice_{Number}")]
internal sealed partial record Invoice(
    string Number,
    [property: Index] string Customer,
    decimal Amount,
    bool IsPaid = false
);

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Invoice))]
[JsonSerializable(typeof(List<Invoice>))]
internal sealed partial class BillingJson : JsonSerializerContext;
