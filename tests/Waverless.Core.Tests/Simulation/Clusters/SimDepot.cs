using System.Text;
using Waverless.Apps;
using Waverless.Cluster.Deployment;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// Package storage of a simulated node. Packages contain only the hash of a test app.
/// </summary>
internal sealed class SimDepot(ClusterSim sim, ClusterSimNode node) : IPackageDepot
{
    private const char Padding = ' ';

    public string ActiveHash(string app) =>
        node.Node.Catalog.Current.Apps.TryGetValue(app, out var deployed)
            ? deployed.Version.Hash
            : "";

    public IReadOnlyList<AppPackage> Uploaded() =>
        [
            .. node
                .Node.Catalog.Current.Apps.Values.Where(app =>
                    sim.Deployable.ContainsKey(app.Version.Hash)
                )
                .Select(app => AppPackage.Create(sim.Deployable[app.Version.Hash].Manifest)),
        ];

    public byte[] Pack(AppPackage package) =>
        Encoding.UTF8.GetBytes(package.ContentHash.PadRight(sim.PackedBytes, Padding));

    public AppPackage Unpack(byte[] packed, string app)
    {
        var hash = Encoding.UTF8.GetString(packed).TrimEnd(Padding);
        return AppPackage.Create(sim.Deployable[hash].Manifest);
    }

    public async Task PrepareAsync(AppPackage package, bool mustStart, CancellationToken ct)
    {
        if (sim.Unfit?.Invoke(node.Id, package) == true)
        {
            throw Refuse(package, AppRejectionCode.ArtifactInvalid, "cannot run it");
        }

        if (sim.CompileSeconds.TryGetValue(package.ContentHash, out var seconds))
        {
            await sim.Loop.DelayAsync(seconds);
        }

        if (mustStart && sim.StartFails)
        {
            await sim.Loop.DelayAsync(sim.StartSeconds);
            throw Refuse(package, AppRejectionCode.StartFailed, "cannot start it");
        }

        if (sim.TriesVersions)
        {
            var version = node.Runtime.Version(sim.Deployable[package.ContentHash]);
            await node.Node.Deployer.ValidateAsync(version, mustStart, ct);
        }
    }

    public void DiscardPrepared(string app) { }

    private AppRejectedException Refuse(AppPackage package, AppRejectionCode code, string reason) =>
        new(package.Manifest.Name, code, [$"Node {node.Id} {reason}."]);

    public Task InstallAsync(AppPackage package, CancellationToken ct) =>
        sim.Full?.Invoke(node.Id) == true
            ? throw new IOException($"The disk of node {node.Id} is full.")
            : node.Node.Deployer.DeployAsync(
                node.Runtime.Version(sim.Deployable[package.ContentHash]),
                ct
            );

    public bool IsBuiltIn(string app) => OwnOf(app) is not null;

    public AppPackage? BuiltInOf(string app) =>
        OwnOf(app) is { } own ? AppPackage.Create(own.Manifest) : null;

    public Task RevertAsync(AppPackage own, CancellationToken ct) =>
        node.Node.Deployer.DeployAsync(node.Runtime.Version(OwnOf(own.Manifest.Name)!), ct);

    public Task RemoveAsync(string app, AppRemoval removal) =>
        sim.Full?.Invoke(node.Id) == true
            ? throw new IOException($"The disk of node {node.Id} is full.")
            : node.Node.Remover.UnloadAsync(app, removal);

    private TestApp? OwnOf(string app) =>
        (sim.OwnApps.GetValueOrDefault(node.Id) ?? [.. sim.Apps]).FirstOrDefault(own =>
            own.Name == app
        );
}
