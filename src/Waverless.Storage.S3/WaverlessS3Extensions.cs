using Amazon.S3;
using Waverless.Hosting;
using Waverless.Hosting.Buckets;
using Waverless.Kv;
using Waverless.Storage.S3;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects a node to Amazon S3 or a compatible service.</summary>
public static class WaverlessS3Extensions
{
    /// <summary>Keeps large data in an S3 bucket.</summary>
    /// <remarks>
    /// All hosts of a cluster need the same bucket and prefix. The client needs <c>s3:GetObject</c>,
    /// <c>s3:ListBucket</c>, <c>s3:PutObject</c> and <c>s3:DeleteObject</c>. With versioning, a deletion
    /// removes all versions of the object, which needs <c>s3:DeleteObjectVersion</c>.
    /// </remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="client">Has the credentials, the endpoint and the retries. You dispose it.</param>
    /// <param name="bucket">Name of the bucket, which must exist.</param>
    /// <param name="prefix">Folder in the bucket, such as <c>shop/objects</c>. Default: none.</param>
    /// <exception cref="ArgumentException">The bucket's name or the prefix is invalid.</exception>
    public static IWaverlessBuilder UseS3Objects(
        this IWaverlessBuilder builder,
        IAmazonS3 client,
        string bucket,
        string prefix = ""
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        return builder.UseS3Objects(_ => client, bucket, prefix);
    }

    /// <summary>Keeps large data in an S3 bucket, with a client from the host's services.</summary>
    /// <inheritdoc cref="UseS3Objects(IWaverlessBuilder, IAmazonS3, string, string)"/>
    public static IWaverlessBuilder UseS3Objects(
        this IWaverlessBuilder builder,
        Func<IServiceProvider, IAmazonS3> client,
        string bucket,
        string prefix = ""
    ) => builder.UseObjectStore(Prepare(client, bucket, prefix));

    /// <summary>Lets split runs read an S3 bucket.</summary>
    /// <remarks>
    /// Runs see only the objects below the prefix, and their names omit the prefix. The client needs
    /// <c>s3:GetObject</c> and <c>s3:ListBucket</c>.
    /// </remarks>
    /// <param name="builder">The node's builder.</param>
    /// <param name="name">The name by which runs refer to the bucket.</param>
    /// <param name="client">Has the credentials, the endpoint and the retries. You dispose it.</param>
    /// <param name="bucket">Name of the bucket, which must exist.</param>
    /// <param name="prefix">Folder in the bucket, such as <c>shop/objects</c>. Default: none.</param>
    /// <exception cref="ArgumentException">The name is taken, or an argument is invalid.</exception>
    public static IWaverlessBuilder AddS3Bucket(
        this IWaverlessBuilder builder,
        string name,
        IAmazonS3 client,
        string bucket,
        string prefix = ""
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        return builder.AddS3Bucket(name, _ => client, bucket, prefix);
    }

    /// <summary>Lets split runs read an S3 bucket, with a client from the host's services.</summary>
    /// <inheritdoc cref="AddS3Bucket(IWaverlessBuilder, string, IAmazonS3, string, string)"/>
    public static IWaverlessBuilder AddS3Bucket(
        this IWaverlessBuilder builder,
        string name,
        Func<IServiceProvider, IAmazonS3> client,
        string bucket,
        string prefix = ""
    ) => NamedBuckets.Add(builder, name, Prepare(client, bucket, prefix));

    private static Func<IServiceProvider, IObjectStore> Prepare(
        Func<IServiceProvider, IAmazonS3> client,
        string bucket,
        string prefix
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrWhiteSpace(bucket);
        var folder = BucketNames.ToPrefix(prefix);
        return services => new S3Bucket(client(services), bucket, folder);
    }
}
