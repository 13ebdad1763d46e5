namespace Waverless.Testing.Guests;

/// <summary>Runs a C component that is built from sdk/wit, on the pooled path.</summary>
public sealed class PooledWitPackageTests : GuestContract
{
    protected override async Task<GuestNode> StartAsync(string settings = "")
    {
        var path = Path.Combine(GuestNode.Folder, "platform_component", "app.wasm");
        var node = await GuestNode.StartAsync(await File.ReadAllBytesAsync(path), _ => settings);
        Assert.DoesNotContain("component API", node.Logged);
        return node;
    }
}
