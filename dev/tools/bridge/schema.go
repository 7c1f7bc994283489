package main

import (
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// The part of a schema that decides an attribute's name and shape in Pulumi.
type attribute struct {
	List   bool       `json:"list,omitempty"`
	Fields attributes `json:"fields,omitempty"`
}

type attributes map[string]attribute

func describeProvider(schema *tfprotov6.GetProviderSchemaResponse) attributes {
	return attributes{
		"provider":    describeType(schema.Provider.ValueType()),
		"resources":   describeSchemas(schema.ResourceSchemas),
		"dataSources": describeSchemas(schema.DataSourceSchemas),
	}
}

func describeSchemas(schemas map[string]*tfprotov6.Schema) attribute {
	fields := attributes{}
	for name, schema := range schemas {
		fields[name] = describeType(schema.ValueType())
	}
	return attribute{Fields: fields}
}

func describeType(valueType tftypes.Type) attribute {
	switch valueType := valueType.(type) {
	case tftypes.List:
		return attribute{List: true, Fields: describeType(valueType.ElementType).Fields}
	case tftypes.Set:
		return attribute{List: true, Fields: describeType(valueType.ElementType).Fields}
	case tftypes.Object:
		fields := attributes{}
		for name, fieldType := range valueType.AttributeTypes {
			fields[name] = describeType(fieldType)
		}
		return attribute{Fields: fields}
	}
	return attribute{}
}
