namespace Waverless.Packages;

/// <summary>
/// Makes images of a host in both ways that <c>deploy/container</c> describes, and runs them.
/// </summary>
public sealed class ContainerTests(Containers containers, Templates templates)
    : IClassFixture<Containers>,
        IClassFixture<Templates>
{
    private static readonly string Files = Path.Combine(Feed.Repository, "deploy", "container");

    [DeepRunFact]
    public async Task Hosts_in_containers_share_their_data()
    {
        Assert.SkipWhen(Containers.MissingReason is not null, Containers.MissingReason ?? "");
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        var folder = await templates.CreateAsync("waverless", "boxed", "--postgres");
        await PublishAsync(folder);
        await BuildAsync(folder);
        using var database = PostgresServer.Start("fsync=off");

        await using var published = await containers.RunAsync("oci-archive:boxed.tar", database);
        var built = await containers.RunAsync("localhost/boxed", database);
        Assert.Equal(
            "A7 is yours for 15 minutes",
            await built.PostAsync("/seats/reserve?seat=A7", "")
        );
        await built.DisposeAsync();

        Assert.Equal("A7 is taken", await published.PostAsync("/seats/reserve?seat=A7", ""));
    }

    /// <summary>Makes an image without a Dockerfile.</summary>
    private async Task PublishAsync(string folder)
    {
        var image = await containers.ExportAsync("localhost/aspnet");
        await using var registry = new ImageRegistry(image);
        await containers.Commands.RunAsync(
            folder,
            "dotnet",
            "publish",
            "/t:PublishContainer",
            $"-p:ContainerBaseImage={registry.Address}/aspnet:latest",
            $"-p:ContainerArchiveOutputPath={containers.Folder}/boxed.tar"
        );
    }

    private async Task BuildAsync(string folder)
    {
        await containers.Commands.RunAsync(folder, "dotnet", "publish", "-o", "out");
        await containers.Commands.RunAsync(
            folder,
            "buildah",
            "bud",
            $"--file={Files}/Dockerfile",
            "--build-arg=BASE=localhost/aspnet",
            "--build-arg=HOST=boxed",
            "--build-arg=MSQUIC_REPOSITORY=",
            "--tag=boxed",
            "out"
        );
    }
}
