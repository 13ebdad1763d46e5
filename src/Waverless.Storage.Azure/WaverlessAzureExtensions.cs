using Azure.Storage.Blobs;
using Waverless.Hosting;
using Waverless.Hosting.Buckets;
using Waverless.Kv;
using Waverless.Storage.Azure;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects a node to Azure Blob Storage.</summary>
public static class WaverlessAzureExtensions
{
    /// <summary>Keeps large data in an Azure container.</summary>
    /// <remarks>
    /// All hosts of a cluster need the same container and prefix. The client needs the role Storage Blob
    /// Data Contributor. Writes fail if the account has blob versioning. With soft delete, Azure keeps
    /// deleted data until the account's retention period ends.
    /// </remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="container">Client of an existing container, with the credentials and the retries.</param>
    /// <param name="prefix">Folder in the container, such as <c>shop/objects</c>. Default: none.</param>
    /// <exception cref="ArgumentException">The prefix is invalid.</exception>
    public static IWaverlessBuilder UseAzureObjects(
        this IWaverlessBuilder builder,
        BlobContainerClient container,
        string prefix = ""
    )
    {
        ArgumentNullException.ThrowIfNull(container);
        return builder.UseAzureObjects(_ => container, prefix);
    }

    /// <summary>Keeps large data in an Azure container, with a client from the host's services.</summary>
    /// <inheritdoc cref="UseAzureObjects(IWaverlessBuilder, BlobContainerClient, string)"/>
    public static IWaverlessBuilder UseAzureObjects(
        this IWaverlessBuilder builder,
        Func<IServiceProvider, BlobContainerClient> container,
        string prefix = ""
    ) => builder.UseObjectStore(Prepare(container, prefix));

    /// <summary>Lets split runs read an Azure container.</summary>
    /// <remarks>
    /// Runs see only the blobs below the prefix, and their names omit the prefix. The client needs the role
    /// Storage Blob Data Reader.
    /// </remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="name">The name by which runs refer to the bucket.</param>
    /// <param name="container">Client of an existing container, with the credentials and the retries.</param>
    /// <param name="prefix">Folder in the container, such as <c>shop/objects</c>. Default: none.</param>
    /// <exception cref="ArgumentException">The name is taken, or an argument is invalid.</exception>
    public static IWaverlessBuilder AddAzureBucket(
        this IWaverlessBuilder builder,
        string name,
        BlobContainerClient container,
        string prefix = ""
    )
    {
        ArgumentNullException.ThrowIfNull(container);
        return builder.AddAzureBucket(name, _ => container, prefix);
    }

    /// <summary>Lets split runs read an Azure container, with a client from the host's services.</summary>
    /// <inheritdoc cref="AddAzureBucket(IWaverlessBuilder, string, BlobContainerClient, string)"/>
    public static IWaverlessBuilder AddAzureBucket(
        this IWaverlessBuilder builder,
        string name,
        Func<IServiceProvider, BlobContainerClient> container,
        string prefix = ""
    ) => NamedBuckets.Add(builder, name, Prepare(container, prefix));

    private static Func<IServiceProvider, IObjectStore> Prepare(
        Func<IServiceProvider, BlobContainerClient> container,
        string prefix
    )
    {
        ArgumentNullException.ThrowIfNull(container);
        var folder = BucketNames.ToPrefix(prefix);
        return services => new AzureBucket(container(services), folder);
    }
}
