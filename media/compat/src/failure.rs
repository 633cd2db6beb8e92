//! Why an action is refused, in the codes of the MPS API. Pure.

use std::fmt;

use media_library::api::Error;
use media_model::FieldError;
use proto::error::{ErrorCode, NodeError};

pub(crate) const INVALID_VALUE: &str = "InvalidParameterValue";

/// The fields that have a code of their own below `InvalidParameterValue`.
const FIELDS_WITH_A_CODE: &str = "AudioChannel Bitrate Codec ColumnCount Comment Container \
    CoordinateOrigin Definition Definitions FillType Format Fps Gop Height ImageContent InputInfo \
    Limit Name Quality RemoveAudio RemoveVideo RepeatType ResolutionAdaptive RowCount \
    SampleInterval SampleRate SampleType SessionId SubtitleFormat SubtitleType Switch TaskId \
    TranslateDstLanguage TranslateSwitch Type VideoSrcLanguage Width XPos YPos";

/// A refusal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    code: &'static str,
    error: FieldError,
}

impl Failure {
    pub(crate) fn new(code: &'static str, cause: impl fmt::Display) -> Self {
        Self { code, error: FieldError::new("", cause) }
    }

    pub(crate) fn invalid(cause: impl fmt::Display) -> Self {
        Self::new(INVALID_VALUE, cause)
    }

    pub(crate) fn missing(field: &str) -> Self {
        Self::new("MissingParameter", "it is missing").within(field)
    }

    pub(crate) fn unsupported(cause: impl fmt::Display) -> Self {
        Self::new("UnsupportedOperation", cause)
    }

    /// The same, seen from the object or list that holds the value under `key` or `[index]`.
    pub(crate) fn within(self, key: &str) -> Self {
        Self { error: self.error.within(key), ..self }
    }

    /// Such as `InvalidParameterValue.Definition`.
    #[must_use]
    pub fn code(&self) -> String {
        let field = self.error.field.rsplit('.').next().unwrap_or_default();
        if self.code == INVALID_VALUE && FIELDS_WITH_A_CODE.split(' ').any(|name| name == field) {
            format!("{INVALID_VALUE}.{field}")
        } else {
            self.code.to_owned()
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error.fmt(f)
    }
}

impl From<FieldError> for Failure {
    fn from(error: FieldError) -> Self {
        Self { code: INVALID_VALUE, error }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let code = match error.code() {
            ErrorCode::MalformedRequest | ErrorCode::FieldLength | ErrorCode::NameTooLong => {
                INVALID_VALUE
            }
            ErrorCode::RequestTooLarge => "RequestSizeLimitExceeded",
            ErrorCode::RateLimited => "RequestLimitExceeded",
            ErrorCode::TooMany | ErrorCode::ApplicationLimitReached => "LimitExceeded",
            ErrorCode::ApplicationSuspended => "UnauthorizedOperation",
            ErrorCode::TooManyTasks => "LimitExceeded.CreateTask",
            ErrorCode::TaskNotFound => "ResourceNotFound.TaskNotFound",
            ErrorCode::TemplateNotFound => "ResourceNotFound.TemplateNotExist",
            ErrorCode::OrchestrationNotFound
            | ErrorCode::AssetNotFound
            | ErrorCode::CategoryNotFound
            | ErrorCode::FileNotFound => "ResourceNotFound",
            ErrorCode::TaskStateWrong => "InvalidParameterValue.NotProcessingTask",
            ErrorCode::PresetReadOnly => "InvalidParameterValue.ModifyDefaultTemplate",
            ErrorCode::NameTaken => "InvalidParameterValue.Name",
            ErrorCode::SourceRefused => "InvalidParameterValue.SrcFile",
            ErrorCode::StillInUse => "ResourceInUse",
            ErrorCode::UnsupportedRequest => "UnsupportedOperation",
            ErrorCode::ProcessingUnavailable => "ResourceUnavailable",
            _ if error.status().is_server_error() => "InternalError",
            _ => "FailedOperation",
        };
        Self::new(code, error)
    }
}

impl From<NodeError> for Failure {
    fn from(error: NodeError) -> Self {
        Error::from(error).into()
    }
}

/// For the REST API.
impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        media_library::api::invalid(failure.error)
    }
}
