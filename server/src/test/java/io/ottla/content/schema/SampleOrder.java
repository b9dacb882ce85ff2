package io.ottla.content.schema;

/** A typical event of 200 bytes, and its schema in each format. */
final class SampleOrder {
  static final String VALUE =
      "{'id':'o-1234567','user':'u42','note':'leave it at the back door and ring, please',"
          + "'items':[{'sku':'A-1001','n':2},{'sku':'B-2002','n':1}],"
          + "'country':'DE','at':1797613193783,'type':'paid','cents':1250}";

  private SampleOrder() {}

  static ParsedSchema schema(SchemaFormat format) throws InvalidSchemaException {
    return TestSchemas.parse(
        format,
        switch (format) {
          case AVRO ->
              """
              {'type':'record','name':'Order','fields':[
                {'name':'id','type':'string'}, {'name':'user','type':'string'}, {'name':'note','type':['null','string']},
                {'name':'items','type':{'type':'array','items':
                  {'type':'record','name':'Item','fields':[{'name':'sku','type':'string'},{'name':'n','type':'int'}]}}},
                {'name':'country','type':'string'}, {'name':'at','type':'long'},
                {'name':'type','type':'string'}, {'name':'cents','type':'int'}]}
              """;
          case JSON ->
              """
              {'type':'object','additionalProperties':false,'required':['id','cents'],'properties':{
                'id':{'type':'string','pattern':'^o-[0-9]+$'}, 'user':{'type':'string'}, 'note':{'type':'string'},
                'items':{'type':'array','items':{'type':'object','properties':{'sku':{'type':'string'},'n':{'type':'integer'}}}},
                'country':{'type':'string'}, 'at':{'type':'integer'},
                'type':{'enum':['paid','new']}, 'cents':{'type':'integer','minimum':0}}}
              """;
          case PROTOBUF ->
              """
              syntax = 'proto3';
              message Order {
                string id = 1; string user = 2; string note = 3; repeated Item items = 4;
                string country = 5; int64 at = 6; string type = 7; int32 cents = 8;
              }
              message Item { string sku = 1; int32 n = 2; }
              """;
        });
  }
}
