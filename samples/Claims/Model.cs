using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Claims;

/// <summary>Request of a customer for money. The id is also the id of its workflow.</summary>
internal sealed record Claim(
    [Required, RegularExpression("[a-z0-9]{1,20}")] string Id,
    [Range(1, 1_000_000)] decimal Amount
);

/// <summary>Decision of a reviewer about a claim.</summary>
internal sealed record Decision(bool Approved);

/// <summary>Transfer that the bank has made for a claim.</summary>
internal sealed record Payment(Guid Reference, string Claim, decimal Amount);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Claim))]
[JsonSerializable(typeof(Decision))]
[JsonSerializable(typeof(Payment))]
internal sealed partial class ClaimsJson : JsonSerializerContext;
