using Waverless.Hosting.Buckets;

namespace Waverless.Storage.S3;

/// <summary>Classifies the errors of S3, and names their fixes.</summary>
internal static class S3Answers
{
    public static BucketAnswer Of(int status, string? code) =>
        code
            is "RequestTimeout"
                or "BadDigest"
                or "IncompleteBody"
                or "XAmzContentSHA256Mismatch"
                or "OperationAborted"
                or "ThrottlingException"
                or "KMS.ThrottlingException"
            ? new(status, code) { IsTransient = true }
            : new(status, code) { Fix = FixOf(status, code) };

    private static string? FixOf(int status, string? code) =>
        (status, code) switch
        {
            (_, "NoSuchBucket" or "InvalidBucketName") => "Create the bucket, or correct its name.",
            (301, _) or (_, "AuthorizationHeaderMalformed") =>
                "Give the client the region of the bucket.",
            (
                _,
                "InvalidAccessKeyId"
                    or "SignatureDoesNotMatch"
                    or "ExpiredToken"
                    or "InvalidToken"
            ) => "Give the client valid credentials.",
            (_, "RequestTimeTooSkewed") => "Correct the clock of this machine.",
            (_, "InvalidObjectState") => "Restore the object from its archive.",
            (_, "KeyTooLongError") => "Use a prefix and a name of at most 1,024 bytes together.",
            (401 or 403, _) =>
                "Allow s3:GetObject and s3:ListBucket. For the store of objects, also allow "
                    + "s3:PutObject, s3:DeleteObject and s3:DeleteObjectVersion, and use no Object Lock.",
            _ => null,
        };
}
