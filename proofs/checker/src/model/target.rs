//! The model of a command-line target, before its parameter values are chosen.

use bisim_models::common::{ActionClass, Parameter, ParameterError, Params, Preset, Spec};

use crate::report::{PropertyInfo, Replayed, TraceError, TraceFile};
use crate::{Instance, stale};

/// A type-erased description of a model, which can create the model for any parameter values.
#[derive(Clone, Copy, Debug)]
pub struct TargetModel {
    /// The model's name on the command line.
    pub name: &'static str,
    /// The parameters that the model accepts.
    pub parameters: &'static [Parameter],
    /// The classes into which the model divides its actions, usually one for each variant.
    pub actions: &'static [ActionClass],
    make: fn(&Params) -> Result<Instance, ParameterError>,
}

impl TargetModel {
    /// Creates the description of the model `S`.
    pub fn of<S: Spec>() -> Self {
        let make = Instance::new::<S>;
        Self { name: S::NAME, parameters: S::PARAMETERS, actions: S::ACTIONS, make }
    }

    /// Creates the model with the parameter values `params`.
    ///
    /// # Errors
    /// If the model rejects this combination of values.
    pub fn at(&self, params: &Params) -> Result<Instance, ParameterError> {
        (self.make)(params)
    }

    /// Returns the properties of the model when its parameters have their `standard` preset values.
    ///
    /// # Panics
    /// If the model rejects the values of that preset.
    pub fn properties(&self) -> Vec<PropertyInfo> {
        let standard = Params::preset(self.parameters, Preset::Standard);
        self.at(&standard).expect("every preset makes a model").properties
    }

    /// Replays a trace file on the model, with the parameter values that the file records.
    ///
    /// # Errors
    /// When the model has changed, so that the trace no longer applies.
    pub fn replay(&self, file: &TraceFile) -> Result<Replayed, TraceError> {
        let model = self.at(&params_of(self.parameters, file)?);
        model.map_err(|why| stale(why.to_string()))?.replay(file)
    }
}

/// Returns the parameter values that `file` records, after validating them against `parameters`.
///
/// # Errors
/// If the file has different parameters, or a value is out of range.
pub fn params_of(parameters: &[Parameter], file: &TraceFile) -> Result<Params, TraceError> {
    let mut params = Params::preset(parameters, Preset::Standard);
    if !file.params.keys().map(String::as_str).eq(params.iter().map(|(name, _)| name)) {
        let declared: Vec<_> = parameters.iter().map(|parameter| parameter.name).collect();
        let declared = declared.join(", ");
        return Err(stale(format!("the parameters of {} are now {declared}", file.target)));
    }
    for parameter in parameters {
        let value = parameter.parse(&parameter.format(file.params[parameter.name]));
        params = params.with(parameter.name, value.map_err(|why| stale(why.to_string()))?);
    }
    Ok(params)
}
