using Azure;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Waverless.Hosting.Buckets;
using Waverless.Kv;

namespace Waverless.Storage.Azure;

/// <summary>Sends the requests of a bucket to a container of Azure Blob Storage.</summary>
/// <remarks>The container's address appears in no error, because it can contain a signature.</remarks>
internal sealed class AzureBucket(BlobContainerClient container, string prefix)
    : Bucket($"Azure container '{container.Name}'", prefix)
{
    public override BucketAnswer? AnswerOf(Exception error) =>
        error is RequestFailedException { Status: >= 300 } answer
            ? AzureAnswers.Of(answer.Status, answer.ErrorCode)
            : null;

    protected override async Task PutAsync(string key, Stream content, CancellationToken ct)
    {
        var options = new BlobUploadOptions
        {
            TransferValidation = new() { ChecksumAlgorithm = StorageChecksumAlgorithm.MD5 },
        };
        var response = await BlobOf(key).UploadAsync(content, options, ct);
        if (response.Value.VersionId is not null)
        {
            throw new NotSupportedException(
                "The account keeps versions of blobs, so deleted data would remain. "
                    + "Turn off blob versioning, and delete the versions below the prefix."
            );
        }
    }

    protected override async Task<BucketDownload?> GetAsync(
        string key,
        long offset,
        long? count,
        CancellationToken ct
    )
    {
        try
        {
            var options = new BlobDownloadOptions { Range = new(offset, count) };
            var response = (await BlobOf(key).DownloadStreamingAsync(options, ct)).Value;
            var details = response.Details;
            if (IsFolder(details.Metadata))
            {
                response.Dispose();
                return null;
            }

            return new(details.ETag.ToString(), details.ContentLength, response.Content)
            {
                ContentRange = details.ContentRange,
                ContentType = details.ContentType,
                ContentEncoding = details.ContentEncoding,
            };
        }
        catch (RequestFailedException error) when (IsMissing(error))
        {
            return null;
        }
    }

    protected override async Task<BucketDownload?> HeadAsync(string key, CancellationToken ct)
    {
        try
        {
            var details = (await BlobOf(key).GetPropertiesAsync(cancellationToken: ct)).Value;
            return IsFolder(details.Metadata)
                ? null
                : new(details.ETag.ToString(), details.ContentLength, Stream.Null)
                {
                    ContentType = details.ContentType,
                    ContentEncoding = details.ContentEncoding,
                };
        }
        catch (RequestFailedException error) when (IsMissing(error))
        {
            return null;
        }
    }

    protected override async Task RemoveAsync(string key, CancellationToken ct)
    {
        try
        {
            // DeleteIfExists would also succeed if the container is missing.
            await BlobOf(key).DeleteAsync(DeleteSnapshotsOption.IncludeSnapshots, null, ct);
        }
        catch (RequestFailedException error) when (IsMissing(error))
        {
            // An earlier attempt can have deleted the blob.
        }
    }

    protected override async Task<BucketPage> ListPageAsync(
        string prefix,
        string? token,
        CancellationToken ct
    )
    {
        var options = new GetBlobsOptions { Prefix = prefix, Traits = BlobTraits.Metadata };
        var page = await container
            .GetBlobsAsync(options, ct)
            .AsPages(token, PageSize)
            .FirstAsync(ct);
        var entries =
            from blob in page.Values
            where !IsFolder(blob.Metadata)
            select new ObjectEntry(
                blob.Name,
                blob.Properties.ContentLength ?? 0,
                $"{blob.Properties.ETag}"
            );
        return new([.. entries], page.ContinuationToken);
    }

    private static bool IsMissing(RequestFailedException error) =>
        error.ErrorCode == "BlobNotFound";

    // An account with a hierarchical namespace shows each folder as an empty blob.
    private static bool IsFolder(IDictionary<string, string>? metadata) =>
        metadata?.Any(pair =>
            pair.Key.Equals("hdi_isfolder", StringComparison.OrdinalIgnoreCase)
            && pair.Value.Equals("true", StringComparison.OrdinalIgnoreCase)
        ) == true;

    // This client refuses client-side encryption, with which lengths and ranges would be wrong.
    private BlockBlobClient BlobOf(string key) => container.GetBlockBlobClient(key);
}
