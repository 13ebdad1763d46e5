using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Embedding;

public sealed class MappedClaimTests
{
    [Theory]
    [InlineData("tid")]
    [InlineData("oid")]
    public async Task A_renamed_claim_names_the_tenant(string claim)
    {
        await using var node = await WebNode.StartAsync(
            w =>
                w.UseTenants(t => t.FromClaim(claim))
                    .AddFunction("crm/key", (ICurrentTenant tenant) => tenant.Id, f => f.Get()),
            build: Tokens.AddTo
        );

        Assert.Equal("north", await GetAsync(node, claim, "north"));
        Assert.Equal("Forbidden", await GetAsync(node, claim, (string[])["north", "south"]));
        Assert.Equal("Forbidden", await GetAsync(node, "sub", "north"));
    }

    [Fact]
    public async Task A_renamed_claim_names_the_partition_key()
    {
        await using var node = await WebNode.StartAsync(
            w =>
                w.AddFunction(
                    "crm/key",
                    [PartitionBy("user", Claim = "sub")]
                    (FunctionContext context) => context.PartitionKey,
                    f => f.Get()
                ),
            build: Tokens.AddTo
        );

        Assert.Equal("eva", await GetAsync(node, "sub", "eva"));
    }

    [Fact]
    public void A_claim_with_the_exact_type_hides_a_renamed_claim()
    {
        var identity = new ClaimsIdentity([
            new("http://schemas.microsoft.com/identity/claims/tenantid", "directory"),
        ]);
        Assert.Equal(["directory"], ClaimValues.Of(new(identity), "tid"));

        identity.AddClaim(new("tid", "own"));
        Assert.Equal(["own"], ClaimValues.Of(new(identity), "tid"));
    }

    private static async Task<string> GetAsync(WebNode node, string claim, object value)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/crm/key");
        request.Headers.Add("Authorization", Tokens.HeaderOf((claim, value)));
        using var response = await node.Client.SendAsync(request);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadAsStringAsync()
            : $"{response.StatusCode}";
    }
}
