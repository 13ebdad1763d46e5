using Waverless.AspNetCore;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Serving;

/// <summary>Users with read-only access see that, and how to get more rights.</summary>
[ExpectsLog(LogId.ManagementRefused)]
public sealed class RightsTests(Site site)
{
    private const string Key = "correct-horse";

    [DeepRunFact]
    public async Task A_view_only_user_cannot_call_functions_until_signing_in_with_a_key()
    {
        await using var node = await LiveCluster.StartAsync(
            1,
            http =>
            {
                http.LoopbackRole = ManagementRole.View;
                http.ApiKeys.Add(Key);
            }
        );
        await using var tab = await site.OpenAsync("apps/shop/order", node.Address);

        await tab.SeeAsync("To call this function you need the role");
        Assert.Equal(0, await tab.Button("Call").CountAsync());
        await tab.Button("View only").ClickAsync();
        await tab.SeeAsync("Waverless__Http__LoopbackRole=Deploy");
        await tab.AssertAccessibleAsync();
        await tab.Field("Sign in with an API key").FillAsync("wrong");
        await tab.Button("Sign in").ClickAsync();
        await tab.SeeAsync("This key is not valid for this node.");
        await tab.Button("Continue without a key").ClickAsync();
        await tab.Button("View only").ClickAsync();
        await tab.Field("Sign in with an API key").FillAsync(Key);
        await tab.Button("Sign in").ClickAsync();
        await tab.Button("Call").WaitForAsync();

        tab.AssertCalm(provoked: "401");
    }
}
