using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Waverless.Hosting.Buckets;
using Waverless.Kv;

namespace Waverless.Storage.S3;

/// <summary>Sends the requests of a bucket to Amazon S3 or a compatible service.</summary>
internal sealed class S3Bucket(IAmazonS3 client, string bucket, string prefix)
    : Bucket($"S3 bucket '{bucket}'", prefix)
{
    public override BucketAnswer? AnswerOf(Exception error) =>
        error is AmazonServiceException { StatusCode: >= HttpStatusCode.Ambiguous } answer
            ? S3Answers.Of((int)answer.StatusCode, answer.ErrorCode)
            : null;

    protected override Task PutAsync(string key, Stream content, CancellationToken ct)
    {
#pragma warning disable CA5351 // The hash detects damage, and is the only one that all services verify.
        var digest = Convert.ToBase64String(MD5.HashData(content));
#pragma warning restore CA5351
        content.Position = 0;
        var request = new PutObjectRequest
        {
            BucketName = bucket,
            Key = key,
            InputStream = content,
            ContentType = "application/octet-stream",
            MD5Digest = digest,
            // Several compatible services reject chunked signing and trailing checksums.
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = true,
        };
        return client.PutObjectAsync(request, ct);
    }

    protected override async Task<BucketDownload?> GetAsync(
        string key,
        long offset,
        long? count,
        CancellationToken ct
    )
    {
        // Without a range, the client would take the ETag for an MD5 hash, which it need not be.
        var range = string.Create(
            CultureInfo.InvariantCulture,
            $"bytes={offset}-{offset + count - 1}"
        );
        try
        {
            var response = await client.GetObjectAsync(
                new GetObjectRequest
                {
                    BucketName = bucket,
                    Key = key,
                    ByteRange = new(range),
                },
                ct
            );
            var found = ToDownload(response.ETag, response.Headers, response.ResponseStream);
            return found is null
                ? null
                : found with
                {
                    ContentRange = response.ContentRange,
                    VersionId = response.VersionId,
                };
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    protected override async Task<BucketDownload?> HeadAsync(string key, CancellationToken ct)
    {
        try
        {
            var response = await client.GetObjectMetadataAsync(bucket, key, ct);
            var found = ToDownload(response.ETag, response.Headers, Stream.Null);
            return found is null ? null : found with { VersionId = response.VersionId };
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Deletes each version by its id, because a plain deletion would only hide them.</summary>
    protected override async Task RemoveAsync(string key, CancellationToken ct)
    {
        string? deleted = null;
        while (await DownloadAsync(key, 0, 0, ct) is { } found)
        {
            found.Dispose();
            var version = found.VersionId;
            if (version is not null && version == deleted)
            {
                throw new IOException(
                    $"The service still returns the deleted version '{version}'."
                );
            }

            var response = await DeleteVersionAsync(key, version, ct);
            if (version is null)
            {
                if (response.DeleteMarker is "true")
                {
                    // The object is older than the bucket's versioning, and its id was not reported.
                    await DeleteVersionAsync(key, "null", ct);
                    await DeleteVersionAsync(key, response.VersionId, ct);
                }

                return;
            }

            deleted = version;
        }
    }

    protected override async Task<BucketPage> ListPageAsync(
        string prefix,
        string? token,
        CancellationToken ct
    )
    {
        var response = await client.ListObjectsV2Async(
            new()
            {
                BucketName = bucket,
                Prefix = prefix,
                ContinuationToken = token,
                MaxKeys = PageSize,
            },
            ct
        );

        // A service that takes the bucket only from the path would return its list of buckets.
        var hasMore =
            response.IsTruncated
            ?? throw new NotSupportedException(
                "The answer is no list of objects. Check the client's ServiceURL and ForcePathStyle."
            );
        if (hasMore && string.IsNullOrEmpty(response.NextContinuationToken))
        {
            throw new NotSupportedException(
                "The list is incomplete and has no token. Use a service that supports ListObjectsV2."
            );
        }

        // The client returns null for an empty list.
        var entries = response.S3Objects?.ConvertAll(found => new ObjectEntry(
            found.Key,
            found.Size ?? 0,
            found.ETag ?? ""
        ));
        return new(entries ?? [], hasMore ? response.NextContinuationToken : null);
    }

    private static BucketDownload? ToDownload(string? etag, HeadersCollection headers, Stream body)
    {
        // SeaweedFS answers a request for a folder with an empty body and an empty ETag.
        if (etag is "\"\"" && headers.ContentLength == 0)
        {
            body.Dispose();
            return null;
        }

        // Some services store this encoding, although it describes only the upload.
        var encodings = headers
            .ContentEncoding?.Split(',', StringSplitOptions.TrimEntries)
            .Where(encoding => encoding != "aws-chunked");
        return new(etag ?? "", headers.ContentLength, body)
        {
            ContentType = headers.ContentType,
            ContentEncoding = string.Join(", ", encodings ?? []),
        };
    }

    private Task<DeleteObjectResponse> DeleteVersionAsync(
        string key,
        string? version,
        CancellationToken ct
    ) =>
        client.DeleteObjectAsync(
            new()
            {
                BucketName = bucket,
                Key = key,
                VersionId = version,
            },
            ct
        );
}
